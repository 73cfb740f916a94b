#include "extras/real/live/explore/actor.hpp"

#include "core/base/format.hpp"
#include "extras/real/episodes/story.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::real::live {
namespace {

/// Long enough for the holder and an older one to be asked.
constexpr Duration briefest_hold = milliseconds(20);
constexpr Duration last_hold = milliseconds(200);

}  // namespace

Actor::Actor(std::size_t number, std::uint64_t seed, const Setup& setup, Engine& engine,
             Trace& trace, Hooks hooks, std::optional<Duration> longest_wait)
    : number_(number),
      setup_(setup),
      engine_(engine),
      trace_(trace),
      hooks_(std::move(hooks)),
      agenda_(setup, seed, number),
      role_(agenda_.role()) {
    if (longest_wait) role_.longest_wait = longest_wait;
    restart();
}

void Actor::restart() {
    client_ = std::make_unique<Client>(number_, role_, setup_, engine_, trace_);
    started_ = engine_.now();
    restart_at_ = never;
    is_killed_ = is_paused_ = is_releasing_ = false;
}

void Actor::kill() {
    if (!client().is_gone()) client().kill();
    is_killed_ = true;
}

void Actor::terminate() {
    client().stop_acquiring();
    if (!client().is_gone()) client().terminate();
    is_killed_ = true;
}

void Actor::set_paused(bool is_paused) {
    is_paused_ = is_paused;
    if (client().is_gone()) return;
    if (is_paused)
        client().pause();
    else
        client().resume();
}

// In a long queue, holds are short. So by chance alone, a waiter rarely expires behind one holder.
void Actor::notice_silence() {
    if (!errand_.outlasts_others || !client().holds() || wound_up_ != never) return;
    const Time latest = client().hold().granted + agenda_.longest_hold().ns;
    release_at_ = std::max(release_at_, std::min(latest, engine_.now() + setup_.past_lease().ns));
}

void Actor::wind_up(bool is_disturbed) {
    constexpr std::size_t most_tries = 20;
    last_hold_ = is_disturbed && setup_.renews ? setup_.lease * 5 / 4 : last_hold;
    tries_left_ = most_tries;
    wound_up_ = engine_.now();
    release_at_ = std::min(release_at_, wound_up_ + last_hold.ns);
}

bool Actor::is_done() const {
    return is_served_ && !client().owes_release();
}

void Actor::hear(const Message& message) {
    Client& one = client();
    const bool held = one.holds();
    const bool was_gone = one.is_gone();
    one.hear(message);
    const Time now = engine_.now();
    if (one.is_gone() && !was_gone) {
        hooks_.tell(fmt::format("{} ends with {}", one.name(), message.text));
        restart_at_ = now + std::max(setup_.lease, seconds(1)).ns;
    } else if (held && !one.holds()) {
        hooks_.tell(one.name() + " learns that it lost the lock");
        if (!errand_.releases_late) release_at_ = now;
        if (is_served_ && setup_.renews && --tries_left_ > 0) is_served_ = false;
    } else if (!held && one.holds()) {
        const Hold& hold = one.hold();
        hooks_.tell(fmt::format("{} gets the lock{}{}", one.name(),
                                hold.is_shared ? " to read" : "",
                                hold.token ? fmt::format(", with token {}", *hold.token) : ""));
        is_served_ = now >= wound_up_;
        is_releasing_ = was_due_ = false;
        const Time end = began_ + errand_.to.ns;
        release_at_ = is_served_  ? now + last_hold_.ns
                      : now < end ? std::max(end, now + briefest_hold.ns)
                                  : now + std::max(errand_.overtime, briefest_hold).ns;
        hooks_.reach("after-grant");
    }
}

void Actor::act() {
    if (client().is_gone()) {
        // As a supervisor would.
        if (is_killed_ || is_paused_ || is_served_ || engine_.now() < restart_at_) return;
        hooks_.tell(client().name() + " starts again");
        restart();
    }
    if (began_ != never && !is_killed_ && client().is_ready()) {
        if (client().owes_release())
            end_hold();
        else if (!is_paused_ && !is_served_)
            follow_agenda();
    }
    client().ask();
}

void Actor::follow_agenda() {
    Client& one = client();
    const Duration time{engine_.now() - began_};
    const bool is_last = wound_up_ != never;
    if (one.wants()) {
        // A call that blocks cannot be taken back.
        if (is_last || time < errand_.to || !errand_.gives_up || one.open_call()) return;
        one.stop_acquiring();
        hooks_.tell(one.name() + " gives up waiting");
        return;
    }
    const Errand& errand = agenda_.errand_after(time);
    if ((!is_last && time < errand.from) || hooks_.must_stand_back()) return;
    errand_ = errand;
    hooks_.tell(one.name() + asks_for_lock);
    one.acquire();
    hooks_.reach("before-acquire");
}

void Actor::end_hold() {
    const Client& one = client();
    const Time now = engine_.now();
    if (is_releasing_ || now < release_at_ || (is_paused_ && !errand_.releases_blindly)) return;
    if (one.holds()) {
        // The release could not be sent before the answer to an open check anyway.
        if (!one.open_call() && !hooks_.is_release_aimed(!std::exchange(was_due_, true)) &&
            !hooks_.must_stay())
            release();
    } else if (!is_paused_ && now >= one.hold().ended + time_to_exit.ns) {
        release();
    }
}

void Actor::release() {
    is_releasing_ = true;
    hooks_.tell(client().name() + (!client().holds() ? " releases the lock that it has lost"
                                   : is_paused_      ? " is to release the lock when it goes on"
                                                     : " releases the lock"));
    client().release();
    hooks_.reach("before-release");
}

}  // namespace lockstep::real::live
