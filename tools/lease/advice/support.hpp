#pragma once

#include "tools/lease/advice/report.hpp"

#include <optional>
#include <vector>

/// How well the inputs support the recommended setting, and what would change the answer.
namespace lockstep::lease {

/// A clearly quicker setting that would win if the user stated some of the defaults.
struct FavouredByDefaults {
    const SettingResult* result = nullptr;
    bool deploys = false;
    bool loss_cost = false;
    bool crashes = false;
};

struct Support {
    bool short_log = false;
    bool allowance_decides = false;  ///< see Chooser::allowance_decides()
    /// Logs of this length without a longer stop would end both doubts. Zero: there is no such
    /// doubt, or two years would not end it.
    Duration log_needed;
    const Input* open_ended = nullptr;    ///< an input with values of unknown length
    const Input* without_rate = nullptr;  ///< see input_without_rate()
    std::optional<FavouredByDefaults> defaults;
    /// The advice shortens today's lease, which may be so long because of outages that no input
    /// has.
    bool ignores_outages = false;

    bool is_full() const {
        return !short_log && !allowance_decides && open_ended == nullptr && !defaults &&
               !ignores_outages;
    }
};
Support support_of(const SettingResult& recommended, const Sweep& sweep,
                   const Conclusions& conclusions);

/// Returns why no settings to paste may be printed for the recommended setting, or an empty text.
std::string why_not_emitted(const SettingResult& recommended, const Sweep& sweep,
                            const Conclusions& conclusions);

/// True if an input says when the holder cannot reach the service, for longer than an election.
bool knows_outages(const Sweep& sweep);
/// Returns an input that can cost leases and has values of unknown length, or null.
const Input* open_ended_input(const Sweep& sweep);

/// Returns the allowed setting with the shortest lease that survives all known events, or null.
const SettingResult* shortest_surviving(const Sweep& sweep, const Conclusions& conclusions);

}  // namespace lockstep::lease
