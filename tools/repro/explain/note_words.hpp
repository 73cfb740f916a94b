#pragma once

#include <set>
#include <string>
#include <string_view>

/// Reads and shortens the notes of the adversary, which quote whole requests and answers.
namespace lockstep::harness {

/// Returns the sessions, tokens, calls, entries and terms that a text names by their numbers, each
/// in one spelling: "token 20" also stands for `token=20` and `"fencingToken":20`.
std::set<std::string> numbered_names(std::string_view text);

/// Returns the note in one line of a terminal. Writes a JSON object as `key=value`, and leaves out
/// the members that tell least.
std::string shortened_note(std::string_view note);

}  // namespace lockstep::harness
