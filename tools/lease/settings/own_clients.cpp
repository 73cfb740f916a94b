#include "tools/lease/settings/own_clients.hpp"

#include "core/base/format.hpp"
#include "core/holder/terms.hpp"
#include "core/server/config.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <algorithm>

namespace lockstep::lease {
namespace {

holder::Terms terms_with(Duration lease) {
    return holder::library_terms(1, lease, {}, "");
}

/// Returns the schedule after a renewal that was sent at the time zero.
holder::Schedule first_schedule(const holder::Terms& terms) {
    return terms.schedule_until(LocalTime() + shrink(terms.lease, terms.drift_bound));
}

}  // namespace

Setting own_client_defaults() {
    Setting setting;
    setting.system = own_clients.name;
    setting.lease = holder::Terms().lease;
    setting.renew_every = own_client_renewal(setting.lease);
    setting.jitter_percent = 0;
    follow_own_clients(setting);
    return setting;
}

void follow_own_clients(Setting& setting) {
    const holder::Terms terms = terms_with(setting.lease);
    const holder::Schedule schedule = first_schedule(terms);
    setting.drift_bound = terms.drift_bound;
    setting.margin = schedule.end - schedule.terminate;
    // A call that is refused is repeated sooner. One that hangs is the worse case.
    setting.retry_every = terms.renewal_patience();
    // Reports round this time.
    const Duration own = schedule.terminate - LocalTime();
    if (setting.deadline > own - std::min(own / 50, milliseconds(100)) &&
        setting.deadline <= own + own / 2'000)
        setting.deadline = {};
}

Duration own_client_renewal(Duration lease) {
    return first_schedule(terms_with(lease)).renew - LocalTime();
}

bool own_clients_can_renew(const Setting& setting) {
    return holder::allows_renewal(setting.renew_every, setting.lease);
}

bool is_granted(const Setting& setting) {
    return !is_of_own_clients(setting) || setting.lease <= server::longest_ttl_max;
}

std::string own_server_change_for(const Setting& setting) {
    if (!is_granted(setting))
        return fmt::format("lockstepd grants no lease above {:.10g} days.",
                           in_seconds(server::longest_ttl_max) / 86'400);
    if (setting.lease <= server::Config().ttl_max) return "";
    return fmt::format("Start all servers with --lease-max {:.10g}s or more.",
                       in_seconds(setting.lease));
}

}  // namespace lockstep::lease
