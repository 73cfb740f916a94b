#pragma once

#include "core/base/time.hpp"
#include "extras/real/verify/model/faults.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

/// What a run tells the search. Times count from the end of the setup.
namespace lockstep::real::verify {

/// One time that a program or its server has sent bytes, or the start or end of a call on a shared
/// file. No decoder has a part in it, so the same faults can strike in every encoding.
struct Place {
    std::size_t program = 0;
    bool is_send = false;
    std::uint32_t number = 0;  ///< see Moment
    Duration at{};
    std::uint64_t connection = 0;  ///< zero for a file
    /// A hash of all that the program has sent and got so far, and of its starts.
    std::uint64_t history = 0;
    std::uint32_t turn = 0;               ///< in a serial run: how many steps were over by then
    std::optional<std::size_t> peer{};    ///< the other end, if that is a program, too
    std::optional<std::size_t> server{};  ///< the other end, if that is a server

    // Only for a send.
    Duration left{};  ///< later than `at` if it has waited for its turn
    /// When bytes came back, unless the program had sent more on this connection before that.
    std::optional<Duration> answered{};
    bool is_stored = false;  ///< the server wrote to a file before it answered

    bool is_file() const { return connection == 0; }
};

/// How much a request has to do with the data that the check judges.
enum class Relevance : std::uint8_t {
    Checked,  ///< it names data that the run changes, and that the setup or the check names, too
    Changed,  ///< it names data that the run changes, or it may change some
    Other,
    Routine,  ///< a login, for example
};

/// What a decoder takes one request for. The search orders its cases by this, and removes none.
struct Hint {
    /// Positions in Observed::places. Only a message that nobody has asked for has no send.
    std::optional<std::size_t> first_send{};
    std::optional<std::size_t> last_send{};
    std::optional<std::size_t> first_receive{};
    std::optional<std::size_t> last_receive{};

    std::uint64_t signature = 0;  ///< this and the next one: see Request
    std::uint64_t shape = 0;
    std::uint64_t request = 0;  ///< like `signature`, but without the reply
    Relevance relevance = Relevance::Routine;
    bool changes = false;
    bool is_new = false;       ///< see Request
    bool is_repeat = false;    ///< a round of a loop, other than the first and the last
    bool is_idle = false;      ///< the program has had the very same exchange twice before
    std::uint32_t number = 0;  ///< see Moment::Request
    /// "redis: GET balance". Empty for the later requests of a long run with faults.
    std::string text{};
};

/// One connection to a port at which several programs listened.
struct Route {
    std::uint8_t chosen = 0;
    std::uint8_t listeners = 0;
};

/// A connection that was refused, or got no answer.
struct Attempt {
    std::size_t program = 0;
    Duration at{};
    Duration started{};  ///< when its program last started
};

/// A request, as far as it matters for what a skip of time has done.
struct Touch {
    std::uint64_t question = 0;  ///< this and the next two: see Request
    std::vector<std::uint64_t> names{};
    bool is_stored = false;
};

/// Time was skipped after the last fault, while programs were running.
struct Skip {
    Duration from{};             ///< the last news before the first such skip
    std::vector<Touch> loops{};  ///< requests before a skip that may change data
    std::vector<Touch> woken{};  ///< that polled or blocked, and got a new reply after a skip
    std::uint32_t count = 0;
};

/// A run has passed only with more time than --for gives.
struct Recovery {
    Duration given{};
    /// When the workers last did something new within that time; zero: never. Only
    /// set_last_news() knows this.
    Duration last_news{};
    /// True if the workers recovered only because the simulator jumped ahead in time. Such a jump
    /// can expire a lease that its holder would otherwise keep renewing.
    bool needs_skip = false;
};

struct Observed {
    std::vector<Place> places{};    ///< in order, up to the programs' last SIGTERM
    std::uint64_t more_places = 0;  ///< that came after those, and were only counted
    std::vector<Hint> hints{};      ///< in the order in which their requests began
    /// Of a serial run: the positions of the sends in `places`, in the order in which they left.
    std::vector<std::size_t> steps{};
    bool has_followed_order = true;
    Duration longest_hold{};  ///< of a request that has waited for its turn
    std::vector<Route> routes{};
    /// The first connection of each program to each server. Here, Place::number counts the
    /// program's connections to all servers: 3 means the third connection that it opened.
    std::vector<Place> first_connections{};
    /// For each of Choices::faults: when it has struck.
    std::vector<std::optional<Duration>> struck_at{};
    std::vector<std::uint32_t> requests{};  ///< of each program

    Duration work{};                           ///< until the last worker ended, or got SIGTERM
    Duration overtime_from = Duration::max();  ///< when --for alone would have ended the work
    Duration checked_at{};
    Duration longest_quiet{};
    bool has_unasked_pause = false;  ///< of all machines, to let time pass
    std::optional<Recovery> recovery{};
    std::optional<Skip> skip{};
    Duration skipped_earlier{};       ///< while programs were running, until the last fault ended
    std::vector<Touch> last_loops{};  ///< see Episode::unskipped_from: what still changes data
    std::vector<Attempt> attempts{};
    std::uint64_t endless = 0;  ///< see CalmPace
    std::string complaint{};    ///< the check's last line, or the text of --fail-on
    /// Why the run proves nothing, in one line. Verdict::details says more.
    std::string doubt{};
    std::vector<std::string> outputs{};  ///< see sandbox::World
};

/// See lockstep::packed().
inline auto members_of(Place& one) {
    auto& [program, is_send, number, at, connection, history, turn, peer, server, left, answered,
           is_stored] = one;
    return std::tie(program, is_send, number, at, connection, history, turn, peer, server, left,
                    answered, is_stored);
}
inline auto members_of(Hint& one) {
    auto& [first_send, last_send, first_receive, last_receive, signature, shape, request, relevance,
           changes, is_new, is_repeat, is_idle, number, text] = one;
    return std::tie(first_send, last_send, first_receive, last_receive, signature, shape, request,
                    relevance, changes, is_new, is_repeat, is_idle, number, text);
}
inline auto members_of(Route& one) {
    auto& [chosen, listeners] = one;
    return std::tie(chosen, listeners);
}
inline auto members_of(Attempt& one) {
    auto& [program, at, started] = one;
    return std::tie(program, at, started);
}
inline auto members_of(Touch& one) {
    auto& [question, names, is_stored] = one;
    return std::tie(question, names, is_stored);
}
inline auto members_of(Skip& one) {
    auto& [from, loops, woken, count] = one;
    return std::tie(from, loops, woken, count);
}
inline auto members_of(Recovery& one) {
    auto& [given, last_news, needs_skip] = one;
    return std::tie(given, last_news, needs_skip);
}
inline auto members_of(Observed& one) {
    auto& [places, more_places, hints, steps, has_followed_order, longest_hold, routes,
           first_connections, struck_at, requests, work, overtime_from, checked_at, longest_quiet,
           has_unasked_pause, recovery, skip, skipped_earlier, last_loops, attempts, endless,
           complaint, doubt, outputs] = one;
    return std::tie(places, more_places, hints, steps, has_followed_order, longest_hold, routes,
                    first_connections, struck_at, requests, work, overtime_from, checked_at,
                    longest_quiet, has_unasked_pause, recovery, skip, skipped_earlier, last_loops,
                    attempts, endless, complaint, doubt, outputs);
}

}  // namespace lockstep::real::verify
