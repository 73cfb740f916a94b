#include "core/server/frame.hpp"

#include "core/base/format.hpp"
#include "core/raft/codec.hpp"

namespace lockstep::server {

void encode(const Frame& frame, Writer& out) {
    raft::encode(frame.from, out);
    raft::encode(frame.message, out);
}

Result<Frame> open_frame(std::span<const std::byte> bytes, const raft::Identity& own) {
    Reader in(bytes);
    Frame frame;
    if (const std::string wrong = raft::read_identity(in, own, frame.from); !wrong.empty())
        return Error{"the peer's message " + wrong, {}};
    if (!frame.from.member || frame.from.member == own.member)
        return Error{fmt::format("the peer calls itself member {}; each server needs an id of its "
                                 "own, above zero",
                                 frame.from.member.value),
                     {}};
    if (!raft::decode(in, frame.message) || !in.done())
        return Error{fmt::format("the message of member {} is malformed", frame.from.member.value),
                     {}};
    return frame;
}

}  // namespace lockstep::server
