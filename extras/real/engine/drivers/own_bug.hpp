#pragma once

#include <string>

/// Tells Lockstep's own bugs from errors of the user's programs or machine. The text of an error
/// says which it is, so this survives the way through other processes and stored reports.
namespace lockstep::real {

/// Returns the text of the error for a bug that has shown in this way.
std::string own_bug(const std::string& what);
bool is_own_bug(const std::string& error);
/// For a caller that would otherwise draw a conclusion from a run with this error.
void throw_if_own_bug(const std::string& error);

/// Returns the error for the exception that is being handled. All but a refusal and a failure of
/// the sandbox or of the system are bugs.
std::string caught_error();
/// Returns the error for one of Lockstep's own processes that a signal has ended.
std::string signal_error(const std::string& process, int signal);

}  // namespace lockstep::real
