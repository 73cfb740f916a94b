#pragma once

#include "tools/real/verify/run/happenings.hpp"

#include <deque>
#include <string>
#include <vector>

/// Makes one line of many requests. Requests are in the order in which they were sent.
namespace lockstep::verify {

/// Collapses loops: keeps the first request of each, and counts the repetitions in its
/// Request::repeats and Request::similar. Never merges two different writes to the `checked` data.
/// If no request names that data, it never merges any two different writes.
std::vector<Request> with_loops_folded(const std::vector<Request>& requests, const Names& checked);

/// Replaces a program's consecutive calls on a database of SQLite and on its journal by one
/// request, such as "database app.db: reads, writes the journal".
std::vector<Request> with_databases_folded(const std::vector<Request>& requests,
                                           const std::deque<Happening>& happenings);

/// " (3 times)", " (and 2 similar)", or an empty text.
std::string rounds_text(const Request& request);

}  // namespace lockstep::verify
