#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// Each command that judges simulated runs collects its findings in an OverallVerdict. The worst
/// finding decides.
namespace lockstep::harness {

/// From the best to the worst.
enum class Status : std::uint8_t {
    Passed,
    Inconclusive,  ///< the runs have ended, but they do not show what they were meant to
    Undecided,     ///< runs are missing, and any of them could have failed
    Failed,
};

/// The program's exit codes (docs/command-line.md).
enum class ExitCode : std::uint8_t {
    AsExpected = 0,
    Violated = 1,
    BadInput = 2,
    Undecided = 3,
    Inconclusive = 4,
};
ExitCode exit_code(Status status);

class OverallVerdict {
public:
    void add(Status status, std::string text, std::string fingerprint = "");
    void add_each(Status status, const std::vector<std::string>& texts);
    /// Adds the other's findings, and puts `prefix` before their texts.
    void merge(const OverallVerdict& other, std::string_view prefix = "");
    /// Lets the findings with this fingerprint pass. They stay listed, under Status::Passed.
    void accept(std::string_view fingerprint);

    Status status() const;
    bool has_passed() const { return status() == Status::Passed; }
    bool has_failed() const { return status() == Status::Failed; }
    /// Returns the texts of the findings with this status, in the order in which they were added.
    std::vector<std::string> texts(Status status) const;

private:
    struct Finding {
        Status status;
        std::string text;
        std::string fingerprint;
    };
    std::vector<Finding> findings_;
};

inline ExitCode exit_code(const OverallVerdict& verdict) {
    return exit_code(verdict.status());
}

}  // namespace lockstep::harness
