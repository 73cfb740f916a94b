#pragma once

#include "core/base/time.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string_view>
#include <utility>

namespace lockstep::properties {

/// Collects how close the runs of this thread come to each time limit, while the object exists. A
/// limit that correct runs nearly reach will raise a false alarm some day. A limit that they never
/// come near may let a bug pass.
class Margins {
public:
    Margins() : outer_(std::exchange(current(), this)) {}
    ~Margins() { current() = outer_; }
    Margins(const Margins&) = delete;
    Margins& operator=(const Margins&) = delete;

    /// While this exists, nothing is collected. It is for judges whose verdicts on time are not
    /// used.
    class Pause {
    public:
        Pause() : paused_(std::exchange(current(), nullptr)) {}
        ~Pause() { current() = paused_; }
        Pause(const Pause&) = delete;
        Pause& operator=(const Pause&) = delete;

    private:
        Margins* paused_;
    };

    static bool are_collected() { return current() != nullptr; }
    /// Judges call this with what a run has used of a limit. `limit` must be a literal.
    static void note(std::string_view limit, Duration used, Duration allowed) {
        if (are_collected() && used <= allowed) [[unlikely]]
            current()->keep(limit, used, allowed);
    }

    /// For each limit, the highest share that any run has used without exceeding it, in percent.
    const std::map<std::string_view, std::int64_t>& highest() const { return highest_; }

private:
    static Margins*& current() {
        static constinit thread_local Margins* margins = nullptr;
        return margins;
    }
    [[gnu::noinline]] void keep(std::string_view limit, Duration used, Duration allowed) {
        std::int64_t& highest = highest_[limit];
        highest = std::max(highest, used.ns / std::max<std::int64_t>(allowed.ns / 100, 1));
    }

    Margins* outer_;
    std::map<std::string_view, std::int64_t> highest_;
};

}  // namespace lockstep::properties
