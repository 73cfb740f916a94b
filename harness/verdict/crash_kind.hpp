#pragma once

#include <string>
#include <string_view>
#include <vector>

/// The text that describes a crash (Outcome::end_detail), and the kind that fingerprints make of
/// it.
namespace lockstep::harness {

/// The function and the source line in which a process crashed.
struct CrashPlace {
    std::string function;  ///< empty: the place is unknown
    std::string file;      ///< without its folder; empty without debug information
    int line = 0;
    std::string condition;  ///< of a failed assert()
    bool stack_overflow = false;
    std::vector<std::string> callers;  ///< the nearest first
};

/// Describes a run that ended its process. `how` is what Worker::end() returns.
std::string fatal_detail(const std::string& how, const CrashPlace& place);
/// True for the Outcome::end_detail of such a run. It would end any process that repeats it.
bool is_fatal(const std::string& end_detail);
/// True if such a detail does not name a function.
bool lacks_place(const std::string& end_detail);

/// Returns the kind of a crash: "crashed-", then the assertion, the first words of the exception,
/// or the signal and the function. Leaves out line numbers and addresses, which differ between
/// builds.
std::string crash_kind(const std::string& end_detail);
/// The same for a run that got stuck: "stuck", and the state of the servers if it is known.
std::string stuck_kind(const std::string& end_detail);
/// True if both kinds name the same crash. The source file counts only if both have one, because
/// builds without debug information do not know it.
bool is_same_crash(std::string_view one, std::string_view other);

/// Returns the name in a signature, with its scope: "Log::append" for "void Log<int>::append(int)".
std::string qualified_name(std::string_view signature);
/// Returns the letters of the text in lower case. Everything between letters becomes one dash.
std::string dashed(std::string_view text);

}  // namespace lockstep::harness
