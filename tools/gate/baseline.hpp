#pragma once

#include "tools/gate/gate.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace lockstep::gate {

struct ProgramOutput {
    std::string out;
    int exit_code = -1;
    int signal = 0;
    std::string trouble;  ///< why the program could not run or did not finish
};
/// Runs the command, and kills it after `patience`.
ProgramOutput output_of(const std::vector<std::string>& words, std::chrono::milliseconds patience);

struct BaselineQuestion {
    std::string program;  ///< another build of this program
    std::string name;     ///< the scenario's name in that program's catalogue, or a path
    /// A file with the scenario as this program knows it. If the baseline does not understand the
    /// file, it runs its own scenario of that name.
    std::string file;
    std::uint64_t seed = 1;
    repro::Fingerprint why;
    /// Other properties that the run violates. The baseline has the same failure only if it
    /// violates all of them.
    std::vector<properties::PropertyId> also = {};
    std::chrono::milliseconds patience{120'000};
};

/// Runs the seed with the other build (`PROGRAM run FILE --seed N --json -`). Compares the violated
/// properties, and the kind if the baseline prints one. Compares crashes by their fingerprints.
BaselineAnswer ask_baseline(const BaselineQuestion& question);

/// Compares the output of `run --json` with the failure. Public for tests.
BaselineAnswer read_baseline(std::string_view json, const repro::Fingerprint& why,
                             const std::vector<properties::PropertyId>& also = {});

}  // namespace lockstep::gate
