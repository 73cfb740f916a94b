#include "tools/testing/common/run.hpp"

#include "core/base/format.hpp"

#include <stdexcept>
#include <utility>

namespace lockstep::tools::testing {
namespace {

std::string decision_text(const Request& request, bool took_effect) {
    if (request.key != nullptr)
        return fmt::format("{} {} from {}", request.accepted == true ? "accepts" : "refuses",
                           request.kind == Request::Kind::Read
                               ? "a read of " + request.name
                               : key_and_value(request.name, request.value),
                           who(request));
    const std::string result = request.kind == Request::Kind::Remote ? text_of(request.value) : "";
    return fmt::format("{} \"{}\" for {}{}",
                       request.turned_away ? "refuses"
                       : took_effect       ? "carries out"
                                           : "knows the idempotency key, and skips",
                       request.name, who(request), result.empty() ? "" : ", result " + result);
}

}  // namespace

Run::Run(const Plan& test, const Pace& measured, Setting world, Rules wanted, Evidence& seen)
    : Journal(wanted),
      plan(test),
      pace(measured),
      setting(std::move(world)),
      evidence(seen),
      store(setting.checking),
      promises(plan, store, *this, evidence),
      end(*this),
      updates_(plan, setting, *this, evidence, memory),
      calls_(plan, *this, evidence, memory) {}

const NamedLock& Run::lock_named(std::string_view name) {
    if (const auto known = locks.find(name); known != locks.end()) return known->second;
    if (locks.size() == most_locks)
        throw std::length_error(
            fmt::format("a run can have {} different locks; use fewer names", most_locks));
    const auto number = static_cast<std::uint32_t>(locks.size() + 1);
    return locks.emplace(name, NamedLock{std::string(name), number, hash_of(name)}).first->second;
}

Request& Run::new_request() {
    Request& request = *requests.emplace_back(std::make_unique<Request>());
    request.number = static_cast<std::uint32_t>(requests.size());
    return request;
}

void Run::decide(Request& request) {
    if (request.accepted) return;
    bool took_effect = false;
    forbids_waits = true;
    try {
        took_effect = store.decide(request);
    } catch (...) {
        request.accepted = false;
        promises.on_exception(request.worker);
    }
    forbids_waits = false;
    if (request.kind != Request::Kind::Read || request.accepted != true)
        request.at_store = note(
            request.key != nullptr ? the_store : a_service, Weight::Work,
            [&request, took_effect] { return decision_text(request, took_effect); },
            request.key != nullptr ? &request.name : nullptr);
    count(request);
    if (request.key != nullptr) updates_.on_decided(request, took_effect);
    if (request.accepted == true) calls_.on_accepted(request, took_effect);
    if (!took_effect) return;
    end.on_progress();
    promises.on_change();
}

void Run::count(const Request& request) {
    if (request.token != no_token && setting.checking == Checking::All)
        evidence.add(Evidence::UsedToken);
    // A function without a result is there to change something, even if it has not done so yet.
    const bool only_looks = request.change == Request::Change::None && request.value.has_value();
    if (request.kind == Request::Kind::Read || only_looks) return;
    if (request.kind == Request::Kind::Remote) {
        if (request.accepted != true) return;
        if (!plan.is_harmless(request.name))
            evidence.called_services.try_emplace(*request.service, request.name);
    }
    evidence.add(Evidence::Wrote);
    for (const Hold* hold : request.holds) {
        evidence.add(Evidence::WroteUnderLock);
        if (hold->lost) evidence.add(Evidence::LossMetWork);
    }
}

}  // namespace lockstep::tools::testing
