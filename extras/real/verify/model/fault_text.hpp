#pragma once

#include "extras/real/verify/model/faults.hpp"

#include <optional>
#include <string>
#include <vector>

/// How repros keep the choices of the search. `programs` are the names of program_names().
namespace lockstep::real::verify {

/// Formats the fault. Examples:
/// "pause at receive 3 of worker-a for 2s"
/// "outage at send 1 of worker-a for 9s delayed 1s everywhere"
std::string text_of(const RequestFault& fault, const std::vector<std::string>& programs);
/// Also returns nothing for a fault that cannot strike at its moment.
std::optional<RequestFault> fault_in(const std::string& text,
                                     const std::vector<std::string>& programs);
/// Returns nothing for a fault that cannot strike at its moment, or whose times are impossible.
std::optional<RequestFault> if_possible(const RequestFault& fault);

/// "worker-a 3"
std::string text_of(const Turn& turn, const std::vector<std::string>& programs);
std::optional<Turn> turn_in(const std::string& text, const std::vector<std::string>& programs);

}  // namespace lockstep::real::verify
