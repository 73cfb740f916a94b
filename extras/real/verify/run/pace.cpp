#include "extras/real/verify/run/pace.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::real::verify {
namespace {

constexpr Duration quiet_before_jump = seconds(70);
constexpr Duration quiet_before_last_resort = seconds(3'600);
constexpr std::uint64_t requests_before_jump = 3'000;
constexpr std::uint64_t requests_before_last_resort = 40'000;
constexpr Duration awake_between_jumps = seconds(3);
constexpr Duration longest_quiet = usual_longest_pause + seconds(3'600);
/// A program may count its wait in short sleeps, and a jump then shortens only one of them.
constexpr Duration last_hour = seconds(3'600);
/// An hour of polling without any sleep would outlast the watchdog.
constexpr std::uint64_t requests_in_last_hour = 200'000;

}  // namespace

void Pace::wait_until(Duration time) {
    constexpr Duration while_servers_start = milliseconds(20);
    if (!site_.engine.are_servers_ready()) time = std::min(time, site_.now() + while_servers_start);
    site_.engine.wait_until(site_.began + time.ns);
}

bool Pace::has_given_up() {
    if (quiet() <= longest_quiet) return false;
    if (!last_hour_ && !crew_.is_any_worker_busy()) return true;
    if (!last_hour_)
        last_hour_ = {site_.now() + last_hour, crew_.requests() + requests_in_last_hour};
    return site_.now() >= last_hour_->ends || crew_.requests() >= last_hour_->most_requests;
}

bool Pace::is_unskipped() const {
    return site_.now() >= site_.episode.unskipped_from.value_or(Duration::max());
}

std::optional<Duration> Pace::end_of_unskipped() {
    if (!is_unskipped()) return std::nullopt;
    LastHour limit = unskipped_.value_or(
        LastHour{site_.now() + longest_unskipped, crew_.requests() + most_unskipped_requests});
    if (crew_.is_disturbed() && crew_.requests() < requests_before_last_resort)
        limit = {site_.now() + longest_unskipped, crew_.requests() + most_unskipped_requests};
    unskipped_ = limit;
    if (site_.now() < limit.ends && crew_.requests() < limit.most_requests) return std::nullopt;
    return site_.now() - limit.ends + longest_unskipped;
}

void Pace::pass_time(Duration next, bool is_owed) {
    const CalmPace& calm = site_.application.calm;
    const Duration now = site_.now();
    Observed& observed = site_.observed;
    if (std::exchange(last_news_, crew_.last_news()) != last_news_) {
        requests_at_news_ = crew_.requests();
        has_jumped_ = false;
        last_hour_.reset();
    }
    if (!has_jumped_) observed.longest_quiet = std::max(observed.longest_quiet, quiet());
    const bool may_pause =
        site_.application.allows(FaultKind::Pause) &&
        calm.longest_pause >= quiet_before_last_resort &&
        (crew_.was_struck() || !site_.episode.faults.empty() || crew_.is_disturbed());
    const bool is_tired =
        quiet() > calm.quiet * 2 + (may_pause ? quiet_before_jump : quiet_before_last_resort) ||
        crew_.requests() - requests_at_news_ >
            2 * calm.requests + (may_pause ? requests_before_jump : requests_before_last_resort);
    const bool is_busy = crew_.is_any_busy();
    is_owed = is_owed || crew_.outages().forbid_skips() || is_unskipped();
    const bool may_jump = is_busy
                              ? is_tired && !is_owed && !last_hour_ && (may_pause || !is_strict_)
                              : quiet() >= milliseconds(100);
    if (may_jump && now >= awake_until_ && next - now > awake_between_jumps * 2) {
        observed.has_unasked_pause = observed.has_unasked_pause || (is_busy && !may_pause);
        if (!site_.loops.skip()) skipped_before_loops_ = skipped_;
        if (is_busy && !crew_.is_disturbed()) site_.loops.on_skip(now, last_news_);
        jump(std::min(next - awake_between_jumps, is_busy || next == Duration::max()
                                                      ? now + std::max(quiet(), seconds(60)) * 3
                                                      : next));
        if (is_busy) skipped_ += site_.now() - now;
        crew_.act();
    }
    const Duration moment =
        site_.episode.jitters && quiet() < seconds(1) ? milliseconds(2) : seconds(1);
    wait_until(std::min(next, site_.now() + moment));
}

void Pace::skip_to(Duration time) {
    if (time > site_.now() + awake_between_jumps) jump(time - awake_between_jumps);
    while (site_.now() < time) wait_until(time);
}

/// Leaves the programs paused, until Crew::act().
void Pace::jump(Duration to) {
    if (crew_.is_any_busy() && !std::exchange(has_jumped_, true)) {
        site_.tell(
            {Happening::Kind::Life,
             {},
             "",
             "nothing new happens, so all machines are paused now and then, to let time pass"});
        crew_.touch_all();
    }
    sandbox::World& world = site_.engine.world();
    const auto pause_servers = [&](bool is_paused) {
        for (std::size_t i = 0; i < site_.subject.setup.servers(); ++i)
            world.set_paused(site_.engine.server_node(i), is_paused);
    };
    pause_servers(true);
    for (const sandbox::NodeId node : site_.nodes) world.set_paused(node, true);
    while (site_.now() < to) world.run_until(site_.began + to.ns);
    pause_servers(false);
    awake_until_ = site_.now() + awake_between_jumps;
}

}  // namespace lockstep::real::verify
