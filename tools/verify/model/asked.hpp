#pragma once

#include "core/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

namespace lockstep::adapter {

/// One request of a worker, or one call on a shared file. Times count from the end of the setup.
struct Asked {
    std::size_t worker = 0;
    std::uint32_t number = 0;  ///< see Strike::request
    std::string server{};      ///< empty for a file
    std::string text{};
    std::string reply{};
    Duration at{};
    std::optional<Duration> answered{};  ///< when the server began its reply
    bool is_routine = false;             ///< see Wire::Words
    bool was_struck = false;

    /// A hash of server, text and reply, without what looks like an ID or a time stamp.
    std::uint64_t signature = 0;
    std::uint64_t shape = 0;  ///< the same without any number
    /// No request of this worker has had its shape since a fault last began or ended.
    bool is_new = false;
    /// It also stands for so many later rounds of a loop in which nothing new happened.
    std::uint64_t repeats = 0;
    std::uint32_t last_number = 0;  ///< of those rounds
};

/// See live::packed().
inline auto members_of(Asked& one) {
    return std::tie(one.worker, one.number, one.server, one.text, one.reply, one.at, one.answered,
                    one.is_routine, one.was_struck, one.signature, one.shape, one.is_new,
                    one.repeats, one.last_number);
}

/// "redis: GET balance", with at most so many bytes of the request.
std::string text_of(const Asked& asked, std::size_t most);

/// What the search needs to know about a run of an application.
struct Observed {
    std::vector<Asked> requests{};  ///< in order, up to the workers' SIGTERM
    bool has_more_requests = false;
    Duration work{};  ///< until the last worker ended, or got SIGTERM
    Duration longest_quiet{};
    bool has_unasked_pause = false;       ///< of all machines, to let time pass. It is not packed.
    std::optional<Duration> struck_at{};  ///< the first strike
    /// Why the run proves nothing, in one line. Verdict::details says more.
    std::string doubt{};
    std::vector<std::string> outputs{};  ///< see sandbox::World
};

inline auto members_of(Observed& one) {
    return std::tie(one.requests, one.has_more_requests, one.work, one.longest_quiet, one.struck_at,
                    one.doubt, one.outputs);
}

}  // namespace lockstep::adapter
