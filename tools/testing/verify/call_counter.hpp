#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace lockstep::tools::testing {

/// Counts the calls of one turn or task, to find its loops. It only asks whether two names are
/// equal, so other names give the same loops.
///
/// A call is in a loop if it has come more often than `rounds`. Calls of one kind with ever new
/// names count as one call, which gets twice as many rounds, because they may as well be straight
/// code. The first call from a line of code is in no loop.
class CallCounter {
public:
    enum class Named : std::uint8_t { Read, Write, Call, Remote, Acquire, Release, Observe };
    /// These are told apart by the named call before them.
    enum class Unnamed : std::uint8_t { Sleep, Await, Spawn, Random };

    /// Each returns true if the call is in a loop. `site` stands for its line; zero: unknown.
    bool count(Named kind, std::string_view name, std::uint32_t rounds, std::uint64_t site);
    bool count(Unnamed kind, std::uint32_t rounds, std::uint64_t argument = 0);
    void clear();
    /// Gives a task its own places for each spawn of its parent.
    void begin_after(const CallCounter& parent) { origin_ = parent.place(); }

    /// True if the last named call has come before from its line, and a loop has begun since the
    /// start of the turn.
    bool recurs() const { return recurs_; }
    /// Stands for the last named call, in any round.
    std::uint64_t last_named() const { return last_named_; }
    /// Stands for the kind and the name of that call.
    std::uint64_t last_name() const { return last_name_; }
    /// Stands for the last call and its round. It is the same in each run that makes this call.
    std::uint64_t place() const { return place_ + origin_; }
    /// Stands for the lines of the last two named calls, in any round and with any names.
    std::uint64_t path() const { return path_; }

private:
    struct Counted {
        std::uint64_t call;
        std::uint64_t times;
        bool began_in_loop;
    };

    Counted* find(std::uint64_t call);
    bool add(std::uint64_t call, std::uint64_t rounds);

    std::vector<Counted> counted_;
    std::vector<std::uint64_t> sites_;
    std::uint64_t last_named_ = 0;
    std::uint64_t last_name_ = 0;
    bool has_new_name_ = false;  ///< that call had
    bool recurs_ = false;
    bool has_looped_ = false;
    std::uint64_t place_ = 0;
    std::uint64_t origin_ = 0;
    std::uint64_t line_ = 0;
    std::uint64_t path_ = 0;
};

}  // namespace lockstep::tools::testing
