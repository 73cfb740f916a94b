#include "cli/lease_emit.hpp"

#include "lease/account.hpp"
#include "lease/emit.hpp"
#include "lease/plot_spots.hpp"
#include <fmt/core.h>

#include <optional>

namespace lockstep::cli {
namespace {

/// Returns the position of the recommended setting, or std::nullopt.
std::optional<std::size_t> recommended(const lease::Sweep& sweep,
                                       const lease::Conclusions& conclusions) {
    if (const auto picked = lease::pick(sweep, conclusions))
        return picked->role == lease::Role::Nearest ? std::nullopt
                                                    : std::optional(picked->position);
    // If one setting is better than all others in every respect, recommend it even without targets.
    const auto best = lease::front(sweep);
    const bool only = conclusions.wants.empty() && best.size() == 1;
    return only && !(conclusions.checked && !conclusions.checked->consistent)
               ? std::optional(best.front())
               : std::nullopt;
}

/// True if the sweep has simulated the emitted times. Reports of earlier versions name no system.
bool was_simulated(const lease::Setting& emitted, const lease::Setting& swept) {
    return (swept.system.empty() || swept.system == emitted.system) &&
           swept.lease == emitted.lease && swept.deadline == emitted.deadline &&
           swept.renew_every == emitted.renew_every && swept.lock_delay == emitted.lock_delay &&
           swept.poll_every == emitted.poll_every && swept.expires_late == emitted.expires_late &&
           swept.failover_extends == emitted.failover_extends;
}

}  // namespace

Result<LeaseSettings> lease_emit(const std::string& system, const lease::Sweep& sweep,
                                 const lease::Conclusions& conclusions) {
    const auto chosen = recommended(sweep, conclusions);
    if ((!chosen && !conclusions.answer.keep_now) || !lease::says_something(sweep) ||
        lease::withholds_advice(sweep))
        return LeaseSettings{
            fmt::format("Nothing is recommended, so there are no settings for {}.\n", system)};
    const lease::Setting& setting =
        conclusions.answer.keep_now ? sweep.now->setting : sweep.results[*chosen].setting;
    const auto emitted = lease::emit(system, setting);
    if (!emitted) return emitted.error();
    if (!was_simulated(emitted.value().setting, setting))
        return Error{
            fmt::format(
                "--emit {}: {} would be rounded to {}, which was not simulated; simulate again "
                "with --emit {}",
                system, lease::setting_text(setting), lease::setting_text(emitted.value().setting),
                system),
            "", 0, 0};
    LeaseSettings out{fmt::format("Settings for {}:\n\n{}", system, emitted.value().text)};
    for (const std::string& note : emitted.value().notes) out.text += "# " + note + "\n";
    if (setting.system.empty())
        out.text += fmt::format(
            "# The figures are not those of this system's client. Simulate again with --emit {}.\n",
            system);
    out.found = true;
    return out;
}

}  // namespace lockstep::cli
