#pragma once

#include "tools/real/verify/run/happenings.hpp"

#include <deque>
#include <string>
#include <vector>

/// Makes one line of many requests. Requests are in the order in which they were sent.
namespace lockstep::verify {

/// Keeps the first request of each loop, and counts the later rounds in its Request::repeats and
/// Request::similar. Two different changes of the `checked` data are never folded into one. If no
/// request names that data, this holds for all changes.
std::vector<Request> with_loops_folded(const std::vector<Request>& requests, const Names& checked);

/// Replaces a program's consecutive calls on a database of SQLite and on its journal by one
/// request, such as "database app.db: reads, writes the journal".
std::vector<Request> with_databases_folded(const std::vector<Request>& requests,
                                           const std::deque<Happening>& happenings);

/// " (3 times)", " (and 2 similar)", or an empty text.
std::string rounds_text(const Request& request);

}  // namespace lockstep::verify
