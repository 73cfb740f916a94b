#pragma once

#include "tools/real/verify/run/happenings.hpp"

#include <deque>
#include <string>
#include <vector>

/// Makes one line of many requests. Requests are in the order in which they were sent.
namespace lockstep::verify {

/// Shortens a list of requests by keeping only the first request of each loop. Request::repeats and
/// Request::similar count the dropped repetitions.
///
/// `checked` is the data that the user's check has read. Writes to that data are folded only if
/// they are identical. If no request names that data, the same rule applies to all writes.
std::vector<Request> with_loops_folded(const std::vector<Request>& requests, const Names& checked);

/// Replaces a program's consecutive calls on a database of SQLite and on its journal by one
/// request, such as "database app.db: reads, writes the journal".
std::vector<Request> with_databases_folded(const std::vector<Request>& requests,
                                           const std::deque<Happening>& happenings);

/// " (3 times)", " (and 2 similar)", or an empty text.
std::string rounds_text(const Request& request);

}  // namespace lockstep::verify
