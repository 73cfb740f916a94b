#pragma once

#include <set>
#include <string>
#include <string_view>

/// Reads and shortens the notes of the adversary, which quote whole requests and answers.
namespace lockstep::harness {

/// Returns the sessions, tokens, calls, entries and terms that a text names by their numbers, each
/// in one spelling: "token 20" also stands for `token=20` and `"fencingToken":20`.
std::set<std::string> numbered_names(std::string_view text);

/// Writes a JSON object in the note as `key=value`. To fit a line of a terminal, leaves out the
/// members that tell least, unless `finding` mentions them. The path of a call always stays.
std::string shortened_note(std::string_view note, std::string_view finding = {});

}  // namespace lockstep::harness
