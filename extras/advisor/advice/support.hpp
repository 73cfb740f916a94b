#pragma once

#include "extras/advisor/advice/margins.hpp"
#include "extras/advisor/advice/report.hpp"

#include <string>
#include <vector>

/// How well the inputs support the recommended setting, and what would change the answer.
namespace lockstep::advisor {

struct Support {
    bool short_log = false;
    const Input* open_ended = nullptr;    ///< an input with values of unknown length
    const Input* without_rate = nullptr;  ///< see input_without_rate()
    /// The advice holds unless longer stops of this kind must be survived. The inputs say too
    /// little about them.
    bool hangs_on_pauses = false;
    bool hangs_on_outages = false;

    bool is_full() const {
        return !short_log && open_ended == nullptr && !hangs_on_pauses && !hangs_on_outages;
    }
};
Support support_of(const Sweep& sweep, const Conclusions& conclusions);

/// Returns the longest stated pause and the longest stated outage, if the setting may not survive
/// them.
std::vector<StatedStop> given_up_by(const SettingResult& result, const Sweep& sweep);

/// Returns why no settings to paste may be printed for the recommended setting, or an empty text.
std::string why_not_emitted(const SettingResult& recommended, const Sweep& sweep,
                            const Conclusions& conclusions);

/// True if an input or a target says for how long the holder may not reach the service.
bool knows_outages(const Sweep& sweep, const std::vector<lease::Want>& wants);
/// Returns an input that can cost leases and has values of unknown length, or null.
const Input* open_ended_input(const Sweep& sweep);

}  // namespace lockstep::advisor
