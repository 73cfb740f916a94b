#pragma once

#include "extras/real/verify/run/happenings.hpp"

#include <deque>
#include <string>
#include <vector>

/// Makes one line of many requests. Requests are in the order in which they were sent.
namespace lockstep::real::verify {

/// Shortens a list of requests for display: a request that a loop repeats appears only once.
/// Request::repeats and Request::similar count the omitted repetitions.
///
/// `checked` names the data that the user's check has read. Writes to this data on a server may
/// explain a failure, so they are merged only if they are identical. If no request touches
/// `checked`, all writes to a server are treated this way.
std::vector<Request> with_loops_folded(const std::vector<Request>& requests, const Names& checked);

/// Replaces a program's consecutive calls on a database of SQLite and on its journal by one
/// request, such as "database app.db: reads, writes the journal".
std::vector<Request> with_databases_folded(const std::vector<Request>& requests,
                                           const std::deque<Happening>& happenings);

/// " (3 times)", " (and 2 similar)", or an empty text.
std::string rounds_text(const Request& request);

}  // namespace lockstep::real::verify
