#pragma once

#include "core/base/result.hpp"
#include "tools/lease/settings/setting.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace lockstep::lease {

/// A setting in the form that another system takes.
struct Emitted {
    Setting setting;                 ///< as rounded; other values come from the system's preset
    std::string text;                ///< configuration or code to paste
    std::vector<std::string> notes;  ///< hints, such as what could not be kept; one sentence each
};

/// The names of the systems that `emit` supports: "kubernetes", "etcd", "lockstep".
const std::vector<std::string>& emit_names();

/// Converts a setting for another system. Rounds in the safe direction (leases up, deadlines and
/// renewals down), and checks the result against the rules of the system.
///
/// kubernetes: the lease is in whole seconds, and leaseDuration > renewDeadline > 1.2 x retryPeriod
/// (client-go's tools/leaderelection). renewDeadline is shortened until renewDeadline + retryPeriod
/// ends within the lease.
///
/// etcd: the TTL is in whole seconds and at least 2 (one and a half election timeouts). The client
/// renews every third of the TTL.
///
/// lockstep: both times are in whole milliseconds, and the deadline is that of the clients.
///
/// Fails if no rounding meets a rule. The error names the rule.
Result<Emitted> emit(std::string_view system, const Setting& setting);
/// Like the overload above, but allows the service up to `round_trip` to answer a request.
Result<Emitted> emit(std::string_view system, const Setting& setting, Duration round_trip,
                     Ppm drift = {});

}  // namespace lockstep::lease
