#pragma once

#include <ctime>
#include <string>
#include <sys/types.h>
#include <vector>

/// Some killed programs leave shared memory behind, which would stay until the next boot.
namespace lockstep::posix {

/// Returns PostgreSQL's files in /dev/shm that these running processes use.
std::vector<std::string> shared_files_of(const std::vector<pid_t>& processes);

/// Removes the unused System V segments that these processes have made since that time.
void remove_segments_of(const std::vector<pid_t>& makers, std::time_t since);

/// Removes what libfaketime has made in /dev/shm for this process, which has ended.
void remove_faketime_files_of(pid_t process);

}  // namespace lockstep::posix
