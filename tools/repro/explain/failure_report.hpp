#pragma once

#include "support/text/text.hpp"
#include "tools/repro/explain/explanation.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::repro {

/// Whether the same run also fails with another build of the program, the baseline.
enum class Baseline : std::uint8_t { NotAsked, Held, FailsToo, FailsOtherwise, CouldNotTell };

/// What the report says about a failure that was shrunk and explained. The report leaves out empty
/// fields.
struct FailureFacts {
    std::string scenario;  ///< name of the scenario
    std::uint64_t seed = 1;
    std::string note;  ///< shown after the headline, such as "expected here"
    /// How many of the explored runs failed. Zero `runs`: unknown.
    std::uint64_t runs = 0;
    std::uint64_t failed = 0;
    /// How the run ended, if it crashed or got stuck: "crashed: ..." or "stuck: ...". Then there is
    /// nothing to explain, and the report ignores `explanation`.
    std::string ended;
    Explanation explanation;
    std::vector<std::string> process_names;  ///< of the outcome that was explained
    /// What shrinking removed: "38 faults to 2; 45 s to 9 s".
    std::string reduction;
    Baseline baseline = Baseline::NotAsked;
    std::string baseline_name;  ///< "main@1c0ffee", or the path of a program
    // Commands for the user to copy.
    std::string again;
    std::string look;
    std::string keep;
    /// If the run ends its process: the last value of --until that the shrunk run survives.
    std::string until = {};
    /// What happened before a crash. The report shows it if it has a story.
    Explanation before_end = {};
    /// Why the repro does not replay. The report then shows no commands that need the repro.
    std::string doubt = {};
    /// Which run the story tells, unless it is the one that `seed` and `again` name.
    std::string story_of = {};
    /// The command that shows that other run. Empty if none does.
    std::string story_again = {};
    /// Why the repro is no regression; see why_it_never_passes(). The report then omits `keep`.
    std::string never_passes = {};
    /// The settings that shrinking has changed, and the violations that it has lost.
    std::vector<std::string> changed = {};
    std::string dropped = {};
    bool lists_all_changes = false;  ///< otherwise the report counts the less important ones
    /// Changes of defaults, of drawn values and of tuning. Shown only with `lists_all_changes`.
    std::vector<std::string> minor_changes = {};
    std::vector<std::string> needed_settings = {};  ///< see Shrunk::needed_settings
    std::string fingerprint = {};
    /// If true, the report prints all commands. If false, it omits `story_again` and `keep`
    /// whenever it can print the timeline command, `look`.
    bool lists_all_commands = false;
    std::string control = {};    ///< see control_text(), if the failure is that of a control run
    bool is_unfinished = false;  ///< shrinking ran out of time
    std::string go_on = {};      ///< the command that then shrinks further
};

/// Replaces a shortened story by the whole one, for --verbose.
void tell_whole_story(Explanation& explanation);
void tell_whole_story(FailureFacts& facts);

/// Returns the report for a terminal, ending with a line feed. Wraps lines at `width` columns. If
/// `width` is 0, only the "cause" and "fencing" paragraphs are wrapped, at 100 columns.
std::string failure_report(const FailureFacts& facts, const text::Paint& paint = {},
                           std::size_t width = 0);

/// Returns only the explanation (harm, story, cause, fencing), without headline and commands.
std::string explanation_text(const Explanation& explanation,
                             const std::vector<std::string>& process_names,
                             const text::Paint& paint = {}, std::size_t width = 0);

/// Returns text such as "main held: new in this change". Empty for Baseline::NotAsked.
std::string baseline_text(Baseline baseline, const std::string& name);

}  // namespace lockstep::repro
