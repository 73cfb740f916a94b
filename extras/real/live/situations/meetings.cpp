#include "extras/real/live/situations/meetings.hpp"

#include <algorithm>
#include <cstdint>

namespace lockstep::real::live {
namespace {

/// Enough for a few round trips, and less than the timeout of any request.
constexpr Duration brief_delay = milliseconds(25);

}  // namespace

bool Meeting::is_time_to_release(Time now) {
    if (is_over()) return false;
    const bool has_released = phase_ == Phase::Delaying;
    if (has_released) {
        const std::optional<Time> caught = client_.line().caught_at();
        if (caught) held_ = {now - *caught};
        // Nothing tells when the line catches the message, so this looks often.
        if (longest_hold_ != Duration{})
            due_ = std::min(planned_end_,
                            caught ? *caught + longest_hold_.ns : now + brief_delay.ns / 5);
    }
    if (!is_possible(has_released) || (has_released && now >= due_)) end();
    if (phase_ != Phase::Approaching) return false;
    const std::optional<Time> until = approach(now);
    if (!until) return false;
    phase_ = Phase::Delaying;
    planned_end_ = *until;
    due_ = longest_hold_ == Duration{} ? *until : now;
    return true;
}

void Meeting::end() {
    if (is_over()) return;
    const bool is_caught = client_.line().caught_at().has_value();
    has_met_ = phase_ == Phase::Delaying && is_caught;
    phase_ = Phase::Over;
    due_ = never;
    client_.hush(0);
    client_.line().heal();
    if (!is_caught || setup_.servers() > 0) return;
    // The engine has stopped the client at its file.
    client_.pause();
    client_.resume();
}

ReleaseAtRenewal::ReleaseAtRenewal(Client& holder, const Setup& setup, Order order,
                                   std::size_t step, Duration period, Time now)
    : Meeting(holder, setup),
      order_(order),
      trap_{order == Order::BeforeRequest ? Direction::Request : Direction::Reply, step},
      period_(period),
      give_up_at_(now + (setup.renews ? setup.lease * 5 / 4 : setup.ttl / 10).ns) {}

bool ReleaseAtRenewal::is_possible(bool has_released) const {
    return has_released ? !client().is_gone() : client().holds();
}

/// Watches the line only between two checks, because a check may send messages, too.
void ReleaseAtRenewal::listen(Time now) {
    Line& line = client().line();
    if (!is_listening_) {
        if (client().open_call() || client().is_check_due(now)) return;
        const bool catches = order_ == Order::BeforeRequest || order_ == Order::BeforeReply;
        line.set(catches ? trap_ : Trap{Direction::Request, SIZE_MAX});
        client().hush(never);
        is_listening_ = true;
    }
    const std::optional<Time> sent = line.first_request_at();
    if (line.caught_at() || (sent ? now < *sent + brief_delay.ns : !client().is_check_due(now)))
        return;
    line.heal();
    client().hush(0);
    is_listening_ = false;
    if (!sent) return;
    if (last_renewal_ == never) {
        give_up_at_ = *sent + (setup().lease * 2).ns;
    } else if (Duration{*sent - last_renewal_} > brief_delay * 2) {
        period_ = {*sent - last_renewal_};
    }
    last_renewal_ = *sent;
}

std::optional<Time> ReleaseAtRenewal::approach(Time now) {
    listen(now);
    if (is_listening_ && client().line().caught_at()) return now + brief_delay.ns;
    const bool has_renewed = last_renewal_ != never;
    const bool knows_next = has_renewed && period_ != Duration{};
    if (order_ == Order::Apart && knows_next) return now;
    if (order_ == Order::RenewalInRelease && knows_next) {
        const Time next = last_renewal_ + period_.ns;
        const Time lead = std::min(brief_delay, period_ / 4).ns;
        look_again_at(now < next - lead ? next - lead : never);
        if (now >= next - lead && now < next && !client().open_call()) {
            client().line().set(trap_);
            return next + lead;
        }
    }
    const bool lacks_step =
        has_renewed && (order_ == Order::BeforeRequest || order_ == Order::BeforeReply);
    if (lacks_step || now >= give_up_at_) {
        was_silent_ = !has_renewed;
        end();
    }
    return std::nullopt;
}

Duration GrantAtTimeout::long_lead(const Setup& setup, Duration wait) {
    return std::min({milliseconds(250), setup.ttl / 8, wait / 4});
}

GrantAtTimeout::GrantAtTimeout(Client& waiter, const Setup& setup, const Timing& timing)
    : Meeting(waiter, setup, timing.hold),
      timing_(timing),
      asked_(waiter.open_call().value_or(Call{}).asked) {
    look_again_at(timing.release);
}

bool GrantAtTimeout::is_possible(bool /*has_released*/) const {
    const std::optional<Call>& call = client().open_call();
    return call && call->asked == asked_;
}

std::optional<Time> GrantAtTimeout::approach(Time now) {
    if (now < timing_.release) return std::nullopt;
    client().line().set({Direction::Reply, timing_.step});
    return timing_.arrival;
}

}  // namespace lockstep::real::live
