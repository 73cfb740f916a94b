// What the callers of the layer `node` do after the last move, when no fault is an excuse. These
// are cases that drawn moves hardly ever reach.
#include "tools/adversary/nodes.hpp"

#include <array>
#include <utility>

namespace lockstep::adversary {
namespace {

Choices choices_for(const Stage& stage, const char* purpose) {
    return Choices(static_cast<std::uint32_t>(hash_words(stage.settings.seed, hash_name(purpose))));
}

bool has_bare_callers(const Stage& stage) {
    return layer.in(stage.settings) == scenario::Layer::Node && !stage.settings.clients.empty();
}

}  // namespace

void Nodes::on_end() {
    Choices choices = choices_for(stage, "adversary/reads");
    if (has_bare_callers(stage)) read_all(choices);
}

void Nodes::check_leftovers() {
    if (lowers_lease_max.in(stage.settings) && !stage.settings.clients.empty()) return try_backup();
    if (!has_bare_callers(stage)) return;
    Choices choices = choices_for(stage, "adversary/races");
    for (int left = 4; left > 0; --left) race_at_handover(choices);
    read_all(choices);
}

/// A backup is hardest if one old lease is longer than every server's limit.
void Nodes::try_backup() {
    Choices choices = choices_for(stage, "adversary/backup");
    restart_with_limit(false);
    call_any_member(callers_->draw_long_lease(choices), choices);
    restart_with_limit(true);
    call_any_member(callers_->draw_backup(choices), choices);
}

/// Whatever has happened before, a healthy cluster must answer a list of all locks. The HttpChecker
/// demands that of each call, but the moves may have made no read after the last fault.
void Nodes::read_all(Choices& choices) {
    run_for(stage.settings.election_max * 2, [this] { return stage.is_fault_free(); });
    call_any_member(HttpCall{.verb = Verb::List, .method = "GET", .target = "/locks"}, choices);
}

/// A lock passes on to a waiter. In the same moment, that waiter hangs up, and one more call
/// concerns its session or its lock. The three reach the leader in any order.
void Nodes::race_at_handover(Choices& choices) {
    using enum Move::Kind;
    const std::size_t lock = choices.below(stage.settings.locks.size());
    stage.subject = lock;
    const auto any = [](const HttpCall&) { return true; };
    if (!http().model(lock).now().taken)
        call_any_member(draw_fitting(Acquire, choices, any), choices);
    call_any_member(draw_fitting(Open, choices, any), choices);
    const std::optional<HttpCall> waiter =
        draw_fitting(Acquire, choices, [&](const HttpCall& call) {
            // A key spares the servers most of their work after a hang-up.
            return call.lock == lock && call.wait.ns > 0 && (call.key.empty() || choices.rarely(4));
        });
    const std::optional<std::size_t> waiting = send_to_any_member(waiter, choices);
    flow(Move::all, choices);
    if (waiter && waiting) {
        const auto concerns_waiter = [&](const HttpCall& call) {
            return call.session.empty() ? call.lock == lock : call.session == waiter->session;
        };
        constexpr std::array others{Close, Close, Renew, Revoke, Watch, Read};
        const Move::Kind other = others.at(choices.below(others.size()));
        const bool hangs_up_first = choices.rarely(2);
        const auto hang_up_waiter = [&] {
            hang_up(host_of(http().calls()[*waiting].fate.server), *waiting);
            flow(static_cast<std::uint32_t>(choices.below(6)), choices);
        };
        send_to_any_member(draw_fitting(Release, choices, any), choices);
        flow(static_cast<std::uint32_t>(choices.below(6)), choices);
        if (hangs_up_first) hang_up_waiter();
        send_to_any_member(draw_fitting(other, choices, concerns_waiter), choices);
        flow(static_cast<std::uint32_t>(choices.below(6)), choices);
        if (!hangs_up_first) hang_up_waiter();
        flow(Move::all, choices);
    }
    stage.subject.reset();
}

template <class Fits>
std::optional<HttpCall> Nodes::draw_fitting(Move::Kind kind, Choices& choices, const Fits& fits) {
    for (int left = 12; left > 0; --left)
        if (auto call = callers_->draw(kind, choices);
            call && !call->contradicts_itself && fits(*call))
            return call;
    return std::nullopt;
}

/// Returns the call's number, unless there is no call or no member.
std::optional<std::size_t> Nodes::send_to_any_member(std::optional<HttpCall> call,
                                                     Choices& choices) {
    std::vector<NodeId> running;
    for (NodeId id(1); id.value <= programs_.size(); id = id.next())
        if (host_of(id).up && (members() & only(id)) != 0) running.push_back(id);
    if (!call || running.empty()) return std::nullopt;
    const NodeId server = running[choices.below(running.size())];
    const std::size_t number = http().on_sent(*std::move(call), server);
    take_call(host_of(server), number);
    return number;
}

/// Waits for the answer, until it is overdue.
void Nodes::call_any_member(std::optional<HttpCall> call, Choices& choices) {
    if (const std::optional<std::size_t> number = send_to_any_member(std::move(call), choices))
        run_for(stage.soon() * 2,
                [&] { return http().calls()[*number].fate.answered.has_value(); });
}

}  // namespace lockstep::adversary
