#pragma once

#include <string_view>

/// The job that a wrapper runs under its lock. It is this program, started through a link with a
/// special name, so that {job} is one word for any wrapper.
namespace lockstep::real {

inline constexpr std::string_view job_name = "lockstep-job";
/// The socket of the test. It is in the folder of the link.
inline constexpr std::string_view job_socket = "job.socket";

/// `program` is the first word of the command line.
bool is_job(std::string_view program);
/// Answers each `check` of the test until `release` or a signal comes. Returns the exit code.
int run_job(std::string_view program);

}  // namespace lockstep::real
