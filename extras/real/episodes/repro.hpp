#pragma once

#include "core/base/result.hpp"
#include "extras/real/episodes/programs.hpp"
#include "extras/real/episodes/runner.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::repro {
struct ShrinkOptions;
}  // namespace lockstep::repro

namespace lockstep::real {

struct Finding;

/// A failure of real programs, with all that a replay needs (docs/other-locks/live.md). Each tool
/// adds its options and its episode. Findings, `replay` and `shrink` know a tool only as this.
struct Repro {
    struct Words {
        const char* tool;
        std::string name;  ///< with which its files begin
        std::uint64_t seed = 0;
        std::string clients;       ///< a labelled() line
        const char* after_repair;  ///< this and the next one say how to search again
        const char* after_doubt;
    };
    struct Variant {
        std::string change;  ///< "all faults 2 s later"
        std::optional<Played> played;
    };
    static constexpr std::int64_t variants = 15;

    virtual ~Repro() = default;
    /// Returns an empty one of the same tool.
    virtual std::unique_ptr<Repro> blank() const = 0;
    virtual std::string text() const = 0;
    /// This and the next one run no program. Their errors name a place in the file.
    virtual Result<void> read(const std::string& path) = 0;
    /// After read(): finds the programs, and checks that they can play the episode.
    virtual Result<void> prepare(const std::string& path) = 0;

    virtual const Setup& setup() const = 0;
    virtual Words words() const = 0;
    /// Returns nothing after Ctrl-C.
    virtual std::optional<Played> play(const Workers& workers, const KeptFiles& kept) const = 0;
    /// Plays a similar episode. `number` counts from 1 to `variants`.
    virtual Variant play_variant(const Workers& workers, std::int64_t number) const = 0;
    /// Shrinks the episode, unless `shrinking` is null, and tells the finding what has come of it.
    virtual void explain(Finding& finding, const Workers& workers,
                         const repro::ShrinkOptions* shrinking) = 0;
    /// Says why a run without the failure proves nothing. Empty if it may prove a repair.
    virtual std::string why_idle(const EpisodeResult& result) const = 0;
    /// Measures the programs again. Returns true if that changes the run.
    virtual Result<bool> survey(const Workers& /*workers*/) { return false; }
    virtual bool expects(std::string_view /*failure*/) const { return false; }

    std::string story;   ///< only written
    std::string folder;  ///< in which the commands ran
    Programs programs;
    std::string kind;
    std::string digest;
    std::string build;
    std::string version;

    // Only after reading:
    bool edited = false;  ///< the options or the episode are not those of the digest
    int options_line = 0;
    int episode_line = 0;
    std::vector<int> fault_lines;
};

}  // namespace lockstep::real
