#pragma once

#include "extras/advisor/command/commands.hpp"

/// `lease --renew never`
namespace lockstep::cli {

/// True if the arguments ask about a lock that is never renewed.
bool is_unrenewed(const LeaseArguments& arguments);
ExitCode advise_unrenewed(const LeaseArguments& arguments);

}  // namespace lockstep::cli
