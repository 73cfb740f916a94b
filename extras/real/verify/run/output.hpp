#pragma once

#include "extras/real/engine/protocol.hpp"
#include "extras/real/sandbox/world.hpp"
#include "extras/real/verify/run/site.hpp"

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::real::verify {

/// Keeps the lines that tell why a program has ended: its last ones, without a stack trace.
class LastWords {
public:
    void add(const std::string& line);
    /// If they name no error, they also include an error that was printed shortly before.
    std::vector<std::string> lines() const;

private:
    std::deque<std::string> last_;
    std::string error_;
    std::size_t lines_since_error_ = 0;
};

/// Reads what one program prints: for the story, for --fail-on, and for its last words.
class Output {
public:
    Output(Site& site, std::size_t program) : site_(site), program_(program) {}

    /// Only the log gets the lines of a program that `is_muted`.
    void read(sandbox::Channel& channel, bool is_muted);
    /// A program may print one line in several calls. If the text of --fail-on came in an
    /// unfinished line, this lets the world run for a moment, and adds the rest to the story.
    void finish_forbidden_line(sandbox::Channel& channel);
    void on_start();
    /// The story has room for more lines.
    void forget() { lines_ = dead_threads_ = 0; }

    /// The first text of --fail-on that the program has printed.
    const std::optional<std::string>& forbidden() const { return forbidden_; }
    /// The last lines since its start, without those of a stack trace.
    std::vector<std::string> last_words() const;

private:
    bool has_forbidden_text(const std::string& bytes);

    Site& site_;
    const std::size_t program_;
    LineBuffer buffer_;
    std::size_t lines_ = 0;         ///< ordinary output lines since the last forget() call
    std::size_t dead_threads_ = 0;  ///< reports of dead threads since the last forget() call
    LastWords last_;
    std::string tail_;  ///< a text of --fail-on may have begun in these bytes
    std::optional<std::string> forbidden_;
    struct Unfinished {
        std::size_t happening;  ///< its place in Site::happenings
        std::string text;
    };
    std::optional<Unfinished> unfinished_;
};

}  // namespace lockstep::real::verify
