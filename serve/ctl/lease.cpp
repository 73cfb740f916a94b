#include "serve/ctl/lease.hpp"

#include "serve/common/time.hpp"
#include "serve/ctl/failure.hpp"
#include "serve/ctl/output.hpp"
#include "text/text.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <sys/random.h>
#include <unistd.h>
#include <utility>

namespace lockstep::ctl {
namespace {

using serve::boot_time;

constexpr Duration answer_time = seconds(5);  ///< a server gives up on its leader after 4 s
constexpr Duration probe_every = seconds(3);
constexpr std::size_t most_stale_grants = 5;

std::string random_key() {
    std::array<std::uint64_t, 2> bits{};
    checked(getrandom(bits.data(), sizeof bits, 0), "getrandom");
    return fmt::format("{:016x}{:016x}", bits[0], bits[1]);
}

/// Returns 0 unless the member is a whole number that JSON holds exactly.
std::uint64_t number_in(const Json& body, const char* name) {
    const auto member = body.find(name);
    if (member == body.end() || !member->is_number_unsigned()) return 0;
    return member->get<std::uint64_t>() < (std::uint64_t{1} << 53) ? member->get<std::uint64_t>()
                                                                   : 0;
}

bool says(const Reply& reply, const char* name, bool value) {
    const auto member = reply.body.find(name);
    return reply.status == (value ? 200 : 409) && member != reply.body.end() && *member == value;
}

std::string how_to_see_holder(const std::string& lock) {
    return "to see its holder, type: lockstepctl locks " + harness::shell_word(lock);
}

}  // namespace

/// The history of one acquire().
struct Lease::Tries {
    LocalTime began;
    LocalTime wait_end;
    Duration longest_wait =
        seconds(3'600);               ///< in one call; the default of the servers' --wait-max
    bool has_reached = false;         ///< a server has answered, or has kept the call waiting
    bool has_warned = false;          ///< about the current outage
    bool has_announced = false;       ///< that it waits in the queue
    std::size_t failures = 0;         ///< in a row
    std::size_t bad_credentials = 0;  ///< in a row
    std::size_t stale_grants = 0;
};

Lease::Lease(const Access& access, LeaseTerms terms, const Waker& waker,
             std::function<bool()> interrupted)
    : service_(access),
      prober_(access),
      terms_(std::move(terms)),
      waker_(waker),
      interrupted_(std::move(interrupted)),
      idempotency_key_(random_key()) {}

bool Lease::acquire() {
    const LocalTime began = boot_time();
    Tries tries{began, terms_.wait ? began + *terms_.wait : LocalTime::never()};
    while (true) {
        const LocalTime sent = boot_time();
        const Duration wait = std::clamp(tries.wait_end - sent, Duration{}, tries.longest_wait);
        const Reply reply = ask_for_lock(wait, tries);
        const bool granted = accept_grant(reply, sent);
        if (interrupted_()) return false;
        if (granted) {
            if (schedule_.end - boot_time() >= terms_.lease * 3 / 5) return true;
            // After a pause or a slow answer, the lock may have moved on. The same key gets a full
            // lease if the grant still stands, and waits again if not.
            if (++tries.stale_grants < most_stale_grants) continue;
            throw Failure(Exit::Unavailable, fmt::format("the servers answer too slowly for a "
                                                         "lease of {}; raise --lease",
                                                         harness::span_text(terms_.lease)));
        }
        if (reply.status == 400 && reply.reason.starts_with("waitMs") && wait > Duration{}) {
            tries.longest_wait = wait / 2 < milliseconds(100) ? Duration{} : wait / 2;
            continue;
        }
        give_up_if_hopeless(reply, tries);
        const bool has_tried_all = tries.failures % service_.access().servers.size() == 0;
        if (has_tried_all && !pause_until(sent + milliseconds(200))) return false;
    }
}

Reply Lease::ask_for_lock(Duration wait, Tries& tries) {
    const Json body = {{"clientId", terms_.client_id},
                       {"leaseDurationMs", terms_.lease.ns / million},
                       {"waitMs", (wait.ns + million - 1) / million}};
    const Duration patience = std::min(answer_time, service_.access().timeout);
    const serve::HttpCall call{"POST", "/locks/" + serve::percent_encoded(terms_.lock) + "/acquire",
                               json_text(body), idempotency_key_, wait + patience};
    // A waiter that hangs up loses its place. So a second connection finds out whether the server
    // hangs, or has lost its cluster.
    const std::string server = service_.server();
    LocalTime next_probe = boot_time() + probe_every;
    std::size_t bad_probes = 0;
    const auto give_up = [&] {
        if (wait > Duration{} && boot_time() >= next_probe) {
            const Reply health = prober_.attempt_at(server, {"GET", "/health", {}, {}, seconds(2)},
                                                    {waker_.descriptor(), interrupted_});
            bad_probes = health.status == 200 ? 0 : bad_probes + 1;
            tries.has_reached = tries.has_reached || health.status != 0;
            // A person would think that we hang. Cron would mail the line for each run.
            if (bad_probes == 0 && !std::exchange(tries.has_announced, true) &&
                isatty(STDERR_FILENO) == 1)
                note("waiting for the lock; " + how_to_see_holder(terms_.lock));
            next_probe = boot_time() + (bad_probes == 0 ? probe_every : milliseconds(500));
        }
        return interrupted_() || bad_probes >= 2;
    };
    Reply reply = service_.attempt(call, {waker_.descriptor(), give_up});
    if (bad_probes >= 2) reply.reason = "the server hangs, or has no leader";
    return reply;
}

bool Lease::accept_grant(const Reply& reply, LocalTime sent) {
    const std::optional<Schedule> schedule = schedule_in(reply, sent);
    const std::uint64_t token = number_in(reply.body, "fencingToken");
    if (!says(reply, "acquired", true) || !schedule || token == 0) return false;
    token_ = token;
    schedule_ = *schedule;
    return true;
}

void Lease::give_up_if_hopeless(const Reply& reply, Tries& tries) {
    const LocalTime now = boot_time();
    tries.has_reached = tries.has_reached || reply.status != 0;
    if (says(reply, "acquired", false)) {
        token_ = 0;
        tries.failures = tries.bad_credentials = 0;
        tries.has_warned = false;
        if (now < tries.wait_end) return;
        throw Failure(Exit::Busy, "the lock is held; " + how_to_see_holder(terms_.lock));
    }
    if (!reply.is_transient() && reply.status != 429) throw reply.failure();
    const std::size_t servers = service_.access().servers.size();
    const bool refused = reply.problem == serve::HttpAnswer::Problem::Credentials;
    tries.bad_credentials = refused ? tries.bad_credentials + 1 : 0;
    if (tries.bad_credentials >= servers) throw reply.failure();
    if (++tries.failures < servers || now < tries.began + service_.access().timeout) return;
    // A wrong address should fail soon. A waiter outlasts an outage.
    if (!tries.has_reached || now >= tries.wait_end)
        throw Failure(Exit::Unavailable, reply.failure().what());
    if (!std::exchange(tries.has_warned, true))
        note(fmt::format("{}: {}; still trying", reply.server, reply.reason));
}

std::optional<Schedule> Lease::schedule_in(const Reply& reply, LocalTime sent) const {
    const auto promised = static_cast<std::int64_t>(number_in(reply.body, "validForMs"));
    if (promised == 0) return std::nullopt;
    // Whatever the answer says, no lease begins after its answer has arrived.
    const std::int64_t possible = (boot_time() - sent + terms_.lease).ns / million;
    return schedule_of(sent, milliseconds(std::min(promised, possible)), terms_.lease,
                       terms_.grace);
}

Lease::Renewal Lease::renew() {
    if (!pause_until(schedule_.renew)) return Renewal::Interrupted;
    // Short enough to get past two servers that hang.
    const Duration patience = std::clamp(terms_.lease / 6, milliseconds(250), answer_time);
    for (LocalTime sent = boot_time(); sent < schedule_.terminate; sent = boot_time()) {
        const Reply reply = service_.attempt(
            holder_call("POST", "/renew", std::min(patience, schedule_.terminate - sent)),
            {waker_.descriptor(), interrupted_});
        if (const auto longer = schedule_in(reply, sent); longer && says(reply, "renewed", true)) {
            schedule_ = *longer;
            return Renewal::Renewed;
        }
        trouble_ = reply.server + ": " + reply.reason;
        if (says(reply, "renewed", false)) {
            token_ = 0;
            return Renewal::Refused;
        }
        const LocalTime again = sent + std::min(terms_.lease / 40, milliseconds(200));
        if (!pause_until(std::min(again, schedule_.terminate))) return Renewal::Interrupted;
    }
    return Renewal::TimedOut;
}

bool Lease::release() {
    if (token_ == 0) return true;
    // A little later, the lease ends anyway.
    const LocalTime end = std::min(boot_time() + service_.access().timeout, schedule_.end);
    const Duration patience = std::clamp(terms_.lease / 6, milliseconds(250), answer_time);
    do {
        const LocalTime sent = boot_time();
        const Reply reply = service_.attempt(holder_call("DELETE", "", patience));
        // 409 is the answer to a repeated release, too.
        if (reply.status == 200 || reply.status == 409) return true;
        trouble_ = reply.server + ": " + reply.reason;
        while (waker_.next_signal()) {
        }
        waker_.sleep_until(std::min(sent + milliseconds(100), end));
    } while (boot_time() < end);
    return false;
}

serve::HttpCall Lease::holder_call(const char* method, const char* action, Duration timeout) const {
    const Json body = {{"clientId", terms_.client_id}, {"fencingToken", token_}};
    return {method, "/locks/" + serve::percent_encoded(terms_.lock) + action, json_text(body), "",
            timeout};
}

bool Lease::pause_until(LocalTime time) const {
    while (!interrupted_()) {
        if (boot_time() >= time) return true;
        waker_.sleep_until(time);
    }
    return false;
}

}  // namespace lockstep::ctl
