#pragma once

#include "core/node/http.hpp"
#include "core/raft/types.hpp"

#include <cstdint>
#include <vector>

namespace lockstep::node {

/// The driver's number for an HTTP call. No two calls to one Node may have the same number.
using CallId = Strong<struct CallIdTag, std::uint64_t>;

struct Now {
    LocalTime local;           ///< monotonic, and running while the machine sleeps
    std::int64_t unix_ms = 0;  ///< only printed, as `expiresAt`
};

/// What the driver must do after a step. It may collect the effects of many steps, so that it
/// sends and syncs once for all of them, and must then clear this object.
struct Effects {
    /// For Node::on_frame of another member. A frame may be lost or late, but must not be repeated.
    struct Frame {
        NodeId to;
        Blob bytes;
    };
    /// Each call gets exactly one answer, also after its caller has hung up.
    struct Answer {
        CallId call;
        Response response;
    };
    struct Write {
        std::uint32_t group;
        raft::Persist persist;
    };
    struct Report {
        std::uint32_t group;
        events::Event event;
    };

    std::vector<Frame> frames;
    std::vector<Answer> answers;
    std::vector<Write> writes;
    std::vector<Report> reports;

    void clear() {
        frames.clear();
        answers.clear();
        writes.clear();
        reports.clear();
    }
};

}  // namespace lockstep::node
