#pragma once

#include "extras/real/verify/run/site.hpp"

#include <cstddef>
#include <deque>
#include <optional>
#include <set>
#include <string>

namespace lockstep::real::verify {

/// In a serial run, lets the sends of all programs through one at a time, and so decides their
/// interleaving. A send that goes through is a step. It is over when bytes come back.
///
/// With the order {b 1, a 1}, a's first request waits until b has sent its first one, and until the
/// server has answered that. All later sends go in the order in which they came.
class Turnstile {
public:
    explicit Turnstile(Site& site) : site_(site) {}

    /// Takes the send at this position of Observed::places. The caller holds its bytes, or its
    /// machine if it is a call on a file. `words` name its request.
    void add(std::size_t place, std::string words);
    /// Bytes have come back at this place. Returns true if act() has something to do now.
    bool ends_step(const Place& receive);
    /// The program has died, and with it the call on a file that it was about to make.
    void drop_calls_of(std::size_t program);
    /// Call this after each wait.
    void act();
    std::optional<Duration> next_time() const;

    bool is_empty() const { return waiting_.empty(); }
    /// True while it holds requests back for a send that has not come yet.
    bool awaits_turn() const { return !waiting_.empty() && next() == waiting_.end(); }
    bool holds_machine(std::size_t program) const;
    /// True if it has held a request of this program for longer than a hiccup.
    bool has_delayed(std::size_t program) const { return delayed_.contains(program); }

private:
    struct Waiting {
        std::size_t place;
        std::string words;
    };
    using Queue = std::deque<Waiting>;

    Place& place_of(const Waiting& one) const { return site_.observed.places.at(one.place); }
    bool follows_order() const;
    Queue::const_iterator next() const;
    Duration end_of_patience() const;
    void release(const Queue::const_iterator& one);

    Site& site_;
    Queue waiting_;
    std::optional<Place> step_;  ///< that has gone through, and is not over
    std::set<std::size_t> delayed_;
};

}  // namespace lockstep::real::verify
