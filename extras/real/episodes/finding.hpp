#pragma once

#include "extras/real/episodes/labelled.hpp"
#include "extras/real/episodes/repro.hpp"
#include "support/text/text.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace lockstep::real {

/// One kind of failure, and what is known about its example.
struct Finding {
    std::string kind;
    std::vector<std::uint64_t> runs;  ///< the numbers of all that failed in this way
    bool is_expected = false;
    std::uint64_t run = 0;           ///< of the example
    std::shared_ptr<Repro> example;  ///< null in a merged report
    Played played;

    std::string reduction = {};
    std::vector<std::string> faults = {};  ///< that are left after shrinking
    std::string advice = {};
    std::string doubt = {};  ///< why a replay is not promised, in a few lines
    std::string repro = {};  ///< the file
    std::string stem = {};   ///< of the timeline, the history and the log
    std::string again = {};  ///< the command that gives the same run; empty with a doubt
    bool names_seed = true;  ///< the numbers of its runs are seeds
    std::string group = {};  ///< tells findings of one kind apart
    /// Why the failure does not count, and what to change. Empty if it counts.
    std::string excuse = {};
};

/// Where a repro goes.
struct ReproPlace {
    std::string directory;
    std::string name = {};  ///< empty: made of service, kind and seed
};

/// Says that two runs of the episode have differed, and finds out where.
std::string doubt_about(const Workers& workers, const Repro& repro);

/// Shrinks the failing run, writes a repro file, and replays the file to test it. Shrinking is
/// skipped if `shrinking` is null or the run is not reproducible. After Ctrl-C, the function only
/// writes the file.
void work_out(Finding& finding, const Workers& workers, const repro::ShrinkOptions* shrinking,
              const ReproPlace& place);

/// Names those files of the stem that exist. Only `is_verbose` adds the history.
std::string files_text(const std::string& stem, bool is_verbose);
/// The verdict, the story, and what to do next.
std::string finding_text(const Finding& finding, const text::Printing& printing);
/// The same without the story, for each finding after the first.
std::string brief_finding_text(const Finding& finding, const text::Printing& printing);

}  // namespace lockstep::real
