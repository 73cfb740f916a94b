#pragma once

#include "extras/advisor/command/commands.hpp"

/// `lease --renew never`
namespace lockstep::advisor::command {

/// True if the arguments ask about a lock that is never renewed.
bool is_unrenewed(const lease::command::LeaseArguments& arguments);
harness::ExitCode advise_unrenewed(const lease::command::LeaseArguments& arguments);

}  // namespace lockstep::advisor::command
