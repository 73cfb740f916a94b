#include "tools/lease/settings/emit.hpp"

#include "core/base/format.hpp"
#include "core/server/config.hpp"
#include "support/text/text.hpp"
#include "tools/lease/settings/own_clients.hpp"
#include "tools/lease/settings/statistics.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>

namespace lockstep::lease {
namespace {

constexpr Duration second = seconds(1);

/// Formats a duration as Go reads it: "40s", "1500ms".
std::string go_text(Duration d) {
    if (d.ns % second.ns == 0) return fmt::format("{}s", d.ns / second.ns);
    return fmt::format("{}ms", d.ns / 1'000'000);
}

/// client-go tries to release for up to renewDeadline before it cancels the leader's context.
std::string release_advice(const Setting& s, Duration round_trip, Ppm drift) {
    const std::string works =
        text::span_text(std::min(round_trip, s.deadline) + s.believes_for() + s.deadline);
    if (s.accepts_slow_release)
        return fmt::format(
            "ReleaseOnCancel is on, as always in library-go. If its requests hang, a cut-off "
            "leader works for up to {}, which is within the lease.",
            works);
    const bool is_slow = round_trip > slowest_harmless_release;
    if (s.release_on_cancel && is_slow)
        return fmt::format(
            "ReleaseOnCancel is not safe with your round trips, so leave it off. A leader that "
            "gives up works until its release is answered, for up to {} beside the next leader. "
            "Without it, a takeover after a deploy is as slow as after a crash.",
            text::span_text(round_trip));
    if (s.release_on_cancel)
        return fmt::format(
            "Turn ReleaseOnCancel on, and end your work before you cancel the context. A cut-off "
            "leader works for up to {}, which is within the lease. This needs client-go 0.31 or "
            "later.",
            works);
    if (is_slow)
        return "Leave ReleaseOnCancel off (the default). With it, a leader that gives up works "
               "beside the next one until its release is answered.";
    Setting releasing = s;
    releasing.release_on_cancel = true;
    if (s.deadline <= std::min(longest_safe_deadline(releasing, round_trip, drift),
                               deadline_with_room(releasing, usual_room(), drift)))
        return fmt::format(
            "ReleaseOnCancel is off in these figures. You may turn it on for faster deploys, if "
            "your work ends before you cancel the context. A cut-off leader then works for up to "
            "{}, which is within the lease. But it works beside the next leader until its release "
            "is answered, and a late release can free the next leader's lease (client-go 0.36.3).",
            works);
    return fmt::format(
        "Leave ReleaseOnCancel off (the default). With it, a cut-off leader works for up to {}, "
        "beside the next leader. Without it, a takeover after a deploy is as slow as after a "
        "crash.",
        works);
}

Result<Emitted> kubernetes(const Setting& setting, Duration round_trip, Ppm drift) {
    const Duration lease = systems::kubernetes.granted(setting.lease);
    const Duration whole_from = whole_deadlines_from(setting);
    const Duration asked = rounded_down(setting.stops_working_after(), whole_from);
    const auto renewing = [&](Duration every) {
        Setting safe =
            with_times(defaults_of(systems::kubernetes, lease), lease, asked, rounded_down(every));
        safe.release_on_cancel = setting.release_on_cancel;
        safe.accepts_slow_release = setting.accepts_slow_release;
        safe.deadline = std::min(asked, rounded_down(longest_safe_deadline(safe), whole_from));
        // If the setting was made for a system other than Kubernetes, its deadline may leave no
        // time for the round trip. Shorten the deadline if needed.
        if (setting.system != safe.system)
            safe.deadline =
                std::min(asked, rounded_down(longest_safe_deadline(safe, round_trip), whole_from));
        return safe;
    };
    Emitted made;
    Setting& s = made.setting;
    s = renewing(setting.renew_every);
    if (s.renew_every.ns > 0 && !why_refused(systems::kubernetes, s).empty()) {
        s = renewing(std::min(asked / 2, lease / 3));
        made.notes.push_back(
            fmt::format("retryPeriod is {} instead of {}, because Kubernetes "
                        "needs renewDeadline > 1.2 x retryPeriod.",
                        text::span_text(s.renew_every), text::span_text(setting.renew_every)));
    }
    if (s.deadline < asked)
        made.notes.push_back(fmt::format(
            "renewDeadline is {} instead of {}, because client-go starts it one retryPeriod after "
            "the last renewal{}.",
            text::span_text(s.deadline), text::span_text(asked),
            s.release_on_cancel ? ", and then tries to release for as long" : ""));
    if (s.deadline.ns <= 0 || s.renew_every.ns <= 0)
        return Error{
            fmt::format("--emit kubernetes: a lease of {} is too short; expected leaseDuration > "
                        "renewDeadline > 1.2 x retryPeriod, with leaseDuration in whole seconds",
                        text::span_text(setting.lease)),
            "", 0, 0};
    if (setting.lock_delay.ns > 0)
        made.notes.emplace_back("Leader election has no lock delay, so yours is left out.");
    made.text = fmt::format(
        "leaderElection:\n"
        "  leaderElect: true\n"
        "  leaseDuration: {0}\n"
        "  renewDeadline: {1}\n"
        "  retryPeriod: {2}\n"
        "\n"
        "--leader-elect-lease-duration={0} --leader-elect-renew-deadline={1} "
        "--leader-elect-retry-period={2}\n",
        go_text(s.lease), go_text(s.deadline), go_text(s.renew_every));
    made.notes.emplace_back(
        "In Go (client-go, controller-runtime), set LeaseDuration, RenewDeadline and RetryPeriod.");
    made.notes.push_back(release_advice(s, round_trip, drift));
    return made;
}

/// The library has no option for a deadline, so the program has to keep it.
std::string timer_comment(std::string_view mark, const Setting& s) {
    if (!has_own_deadline(s)) return "";
    return fmt::format(
        "{} Your own timer must stop the work {:.10g} s after the last answered renewal was "
        "sent.\n",
        mark, in_seconds(milliseconds(s.deadline.ns / million)));
}

Result<Emitted> etcd(const Setting& setting) {
    Emitted made;
    made.setting = defaults_of(systems::etcd, systems::etcd.granted(setting.lease));
    Setting& s = made.setting;
    if (has_own_deadline(setting)) s = with_times(s, s.lease, setting.deadline, s.renew_every);
    if (s.lease - setting.lease >= second)
        made.notes.emplace_back(
            "The TTL is 2 s, because etcd does not grant less than 1.5 election timeouts (2 s by "
            "default).");
    if (setting.renew_every * 3 < setting.lease - milliseconds(10))
        made.notes.push_back(
            fmt::format("etcd's client always renews after a third of the TTL, not every {}.",
                        text::span_text(setting.renew_every)));
    if (setting.deadline != s.deadline)
        made.notes.emplace_back("etcd's client has no deadline that you can set.");
    if (setting.lock_delay.ns > 0)
        made.notes.emplace_back("etcd has no lock delay, so yours is left out.");
    made.text =
        fmt::format("session, err := concurrency.NewSession(client, concurrency.WithTTL({}))\n",
                    s.lease.ns / second.ns) +
        timer_comment("//", s);
    made.notes.emplace_back(
        "Stop your work when session.Done() is closed. The library does not stop it for you.");
    made.notes.emplace_back(
        "Do not rely on `etcdctl lock`: it does not stop its command when the lock is lost.");
    return made;
}

Result<Emitted> lockstep_clients(const Setting& setting) {
    const auto whole_ms = [](Duration d) { return milliseconds(d.ns / million); };
    const Duration lease = whole_ms(setting.lease + Duration{million - 1});
    Emitted made;
    Setting& s = made.setting;
    s = with_times(own_client_defaults(), lease, {},
                   whole_ms(std::min(setting.renew_every, own_client_renewal(lease))));
    // The client stops at its own deadline, so only an earlier timer has an effect.
    if (has_own_deadline(setting) && setting.deadline < s.stops_working_after())
        s = with_times(s, lease, setting.deadline, s.renew_every);
    s.lock_delay = setting.lock_delay;
    if (!is_granted(s)) return Error{"--emit lockstep: " + own_server_change_for(s), "", 0, 0};
    if (!own_clients_can_renew(s) || lease < server::Config().ttl_min)
        return Error{fmt::format("--emit lockstep: the clients cannot renew a lease of {} every "
                                 "{}; expected a longer lease, or a rarer renewal",
                                 text::span_text(lease), text::span_text(s.renew_every)),
                     "", 0, 0};
    if (!own_clients_can_renew(setting))
        made.notes.emplace_back("The clients renew after a third of the lease at the latest.");
    if (setting.deadline != s.deadline)
        made.notes.emplace_back("The clients have no deadline that you can set.");
    made.text = fmt::format(
        "lockstepctl lock NAME --lease {0} --renew {1} -- COMMAND\n"
        "lockstep::Client client({{.lease = {0}, .renew_every = {1}}});  // C++\n"
        "client = Client(servers, lease={2:.10g}, renew_every={3:.10g})  # Python\n",
        go_text(s.lease), go_text(s.renew_every), in_seconds(s.lease), in_seconds(s.renew_every));
    made.text += timer_comment("#", s);
    if (s.lock_delay.ns > 0)
        made.notes.push_back(
            fmt::format("Start all servers with --lock-delay {}.", go_text(s.lock_delay)));
    return made;
}

}  // namespace

const std::vector<std::string>& emit_names() {
    static const std::vector<std::string> names{"kubernetes", "etcd", "lockstep"};
    return names;
}

Result<Emitted> emit(std::string_view system, const Setting& setting) {
    return emit(system, setting, {});
}

Result<Emitted> emit(std::string_view system, const Setting& setting, Duration round_trip,
                     Ppm drift) {
    auto made = system == "kubernetes"       ? kubernetes(setting, round_trip, drift)
                : system == own_clients.name ? lockstep_clients(setting)
                                             : etcd(setting);
    if (!made) return made;
    if (const std::string why = why_not(made.value().setting); !why.empty())
        return Error{fmt::format("--emit {}: after rounding, {}", system, why), "", 0, 0};
    return made;
}

}  // namespace lockstep::lease
