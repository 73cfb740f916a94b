#include "tools/testing/verify/ideal_experiments.hpp"

#include "core/base/assert.hpp"
#include "tools/testing/verify/ideal_world.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <mutex>
#include <set>
#include <span>
#include <utility>

namespace lockstep::own {
namespace {

constexpr std::uint64_t turns_of_each_worker = 12;
constexpr std::uint64_t most_steps = 5'000;

/// All that can differ between two runs of an experiment.
struct Conditions {
    Workers cast = all_workers;
    std::optional<IdealWorld::Contest> contest{};
    Token token_step = 1;
    std::uint64_t ids_before = 0;
};

/// A finished run without faults.
class QuietRun final : Dice {
public:
    QuietRun(const Plan& plan, const Setting& setting, const Conditions& conditions)
        : token_step_(conditions.token_step),
          ground_{.plan = plan, .setting = setting, .wanted = 0, .cast = conditions.cast} {
        world_.contest = conditions.contest;
        world_.ids = conditions.ids_before;
        const auto workers = std::min<std::uint64_t>(
            plan.turns.size(), static_cast<unsigned>(std::popcount(world_.cast)));
        while (world_.steps() < most_steps && world_.end.turns() < turns_of_each_worker * workers)
            if (!world_.play_calmly()) break;
    }

    const Run* operator->() const { return &world_; }

private:
    /// A worker gets the same numbers whatever it has seen.
    std::uint64_t pick(Actor worker, std::uint64_t count, bool /*in_loop*/,
                       std::uint64_t /*salt*/) override {
        return hash_words(worker, ++draws_[{worker, count}]) % count;
    }
    Duration rest(Actor /*worker*/) override { return milliseconds(500); }
    Token token_step(std::uint32_t /*lock*/) override { return token_step_; }

    const Token token_step_;
    std::map<std::pair<Actor, std::uint64_t>, std::uint64_t> draws_;
    Ground ground_;
    IdealWorld world_{ground_, *this, UINT64_MAX};
};

// Calls after a failed acquire

/// What the holders of one lock have called.
struct HoldersCalls {
    std::map<std::string, std::uint64_t> sites;  ///< by the name of the effect
    /// The paths of calls whose names change with the token. No worker without one can match them.
    std::set<std::uint64_t> paths_with_tokens;

    std::uint64_t site_of(const Request& call) const {
        const auto same = sites.find(call.name);
        if (same != sites.end()) return same->second;
        return paths_with_tokens.contains(call.path) ? call.site : 0;
    }
};

std::vector<const Request*> calls_under(const std::string& lock, const QuietRun& run) {
    const auto is_of_lock = [&lock](const Hold* hold) { return hold->lock->name == lock; };
    std::vector<const Request*> calls;
    for (const auto& request : run->requests)
        if (request->kind == Request::Kind::Call && std::ranges::any_of(request->holds, is_of_lock))
            calls.push_back(request.get());
    return calls;
}

/// True if the call has another key with other ids, although nothing has been stored before it.
bool has_own_key(const Request& call, const QuietRun& run, const QuietRun& with_other_ids) {
    const auto stores = [](const auto& request) {
        return request->kind != Request::Kind::Read && request->kind != Request::Kind::Call &&
               request->change != Request::Change::None;
    };
    if (call.number > with_other_ids->requests.size() ||
        std::ranges::any_of(std::span(run->requests).first(call.number), stores))
        return false;
    const Request& twin = *with_other_ids->requests[call.number - 1];
    return twin.path == call.path && twin.idempotency_key != call.idempotency_key;
}

// Claims

/// Returns the answer of a service that has got only `requests`. An answer may point into the
/// service, so the caller keeps that.
std::optional<std::uint64_t> answer_after(std::span<const Request* const> requests,
                                          const Request& question, std::any& service) {
    try {
        for (const Request* request : requests) std::function(request->function)(service);
        const Fingerprint answer =
            question.print_of_result(std::function(question.function)(service));
        return answer.is_exact ? std::optional(answer.hash) : std::nullopt;
    } catch (...) {
        return std::nullopt;
    }
}

/// True if this request, or one of its neighbours, gets another answer after it than before it.
bool changes_answers(std::span<const Request* const> requests, std::size_t at) {
    constexpr std::size_t neighbours = 4;
    const auto changes = [&](const Request* question) {
        if (question->print_of_result == nullptr) return false;
        std::array<std::any, 3> services;
        const auto before = answer_after(requests.first(at), *question, services[0]);
        const auto again = answer_after(requests.first(at), *question, services[1]);
        const auto after = answer_after(requests.first(at + 1), *question, services[2]);
        return before && before == again && after && after != before;
    };
    const std::size_t first = at - std::min(at, neighbours);
    const std::size_t end = std::min(at + neighbours + 1, requests.size());
    return changes(requests[at]) ||
           std::ranges::any_of(requests.subspan(first, end - first), changes);
}

bool changes_service(std::type_index function, const QuietRun& run) {
    constexpr int most_tries = 8;
    std::map<std::type_index, std::vector<const Request*>> by_service;
    for (const auto& request : run->requests)
        if (request->service != nullptr) by_service[*request->service].push_back(request.get());
    int tries = 0;
    for (const auto& [service, requests] : by_service)
        for (std::size_t at = 0; at < requests.size(); ++at)
            if (function == *requests[at]->function_type && ++tries <= most_tries &&
                changes_answers(requests, at))
                return true;
    return false;
}

class IdealExperiments final : public Experiments {
public:
    IdealExperiments(Plan plan, Setting setting)
        : plan_(std::move(plan)), setting_(std::move(setting)) {
        plan_.promises.clear();
    }

    const Likenesses& calls_without(const std::string& lock, Actor worker) override {
        const std::scoped_lock guard(mutex_);
        const auto [known, is_new] = known_.try_emplace({lock, worker});
        if (!is_new) return known->second;
        LOCKSTEP_ASSERT(sim::Fiber::running() == nullptr, "runs cannot nest in a fiber");
        // Alone, it is sure to get the lock. But its work may have to come from other kinds.
        const std::size_t own = worker % plan_.turns.size();
        Workers others = 0;
        for (std::size_t other = 0; other < plan_.turns.size(); ++other)
            if (plan_.first_of_kind[other] != plan_.first_of_kind[own]) others |= 1U << other;
        for (const Workers company : std::set<Workers>{0, others})
            compare(company | (1U << own), {static_cast<Actor>(own), lock}, known->second);
        return known->second;
    }

    void try_claims(Evidence& evidence) const override {
        std::set<std::type_index> functions;
        for (const Evidence::Functions& claims : evidence.doubtful_claims)
            if (!evidence.has_change_among(claims))
                for (const auto& [function, name] : claims) functions.insert(function);
        if (functions.empty()) return;
        const QuietRun run(plan_, setting_, {});
        for (const std::type_index function : functions)
            if (changes_service(function, run)) evidence.changing_functions.insert(function);
    }

private:
    HoldersCalls calls_of_holders(const QuietRun& won, Conditions conditions) const {
        const std::string& lock = conditions.contest.value().lock;
        HoldersCalls calls;
        for (const Request* call : calls_under(lock, won))
            calls.sites.emplace(call->name, call->site);
        conditions.token_step = 7;
        const QuietRun with_other_tokens(plan_, setting_, conditions);
        for (const Request* call : calls_under(lock, with_other_tokens))
            if (!calls.sites.contains(call->name)) calls.paths_with_tokens.insert(call->path);
        return calls;
    }

    /// Lets the worker win each contest for the lock, and then lose each.
    void compare(Workers cast, IdealWorld::Contest contest, Likenesses& found) const {
        const QuietRun won(plan_, setting_, {cast, contest});
        const auto is_won = [&](const auto& hold) { return hold->lock->name == contest.lock; };
        if (std::ranges::none_of(won->holds, is_won)) return;
        const HoldersCalls holders = calls_of_holders(won, {cast, contest});
        contest.is_lost = true;
        const QuietRun lost(plan_, setting_, {cast, contest});
        const QuietRun with_other_ids(plan_, setting_,
                                      {.cast = cast, .contest = contest, .ids_before = 4'321});
        for (const auto& call : lost->requests) {
            if (call->kind != Request::Kind::Call || call->worker != contest.worker ||
                call->not_granted == nullptr || call->not_granted->name != contest.lock)
                continue;
            Likeness& of_path = found[call->path];
            Likeness& of_line = found[call->site];
            const std::uint64_t site = holders.site_of(*call);
            if (site == 0) continue;
            of_path.holders_site = of_line.holders_site = site;
            of_path.has_own_key = of_path.has_own_key || has_own_key(*call, lost, with_other_ids);
        }
    }

    Plan plan_;
    const Setting setting_;
    std::mutex mutex_;
    std::map<std::pair<std::string, Actor>, Likenesses> known_;
};

}  // namespace

std::shared_ptr<Experiments> ideal_experiments(const Plan& plan, const Setting& setting) {
    return std::make_shared<IdealExperiments>(plan, setting);
}

}  // namespace lockstep::own
