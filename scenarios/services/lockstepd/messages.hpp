#pragma once

#include "core/base/blob.hpp"
#include "core/node/effects.hpp"
#include "scenarios/services/lockstepd/calls.hpp"
#include "scenarios/world/guest_face.hpp"
#include "scenarios/world/guest_payload.hpp"
#include "scenarios/world/payloads.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// Messages have the kinds of the service `raft` where one fits, so that the same faults can be
/// aimed at both services.
namespace lockstep::services::lockstepd {

inline constexpr std::uint16_t node_family = world::OperatorFamily + 0x100;

/// `verb` only decides the message's kind. The server does not read it.
struct HttpRequest {
    static constexpr const char* name = "http-request";
    node::CallId id;
    Verb verb = Verb::Health;
    Text request;

    std::string text() const;
    static void visit(auto&& self, auto&& field) {
        field("id", self.id);
        field("verb", self.verb);
        field("method", self.request.method);
        field("target", self.request.target);
        field("body", self.request.body);
        field("key", self.request.key);
        field("role", self.request.role);
    }
};

struct HttpResponse {
    static constexpr const char* name = "http-reply";
    node::CallId id;
    Verb verb = Verb::Health;
    int status = 0;
    std::string body;

    std::string text() const;
    static void visit(auto&& self, auto&& field) {
        field("id", self.id);
        field("verb", self.verb);
        field("status", self.status);
        field("body", self.body);
    }
};

/// The caller closes the connection of this call.
struct HangUp {
    static constexpr const char* name = "hang-up";
    node::CallId id;
    static void visit(auto&& self, auto&& field) { field("call", self.id); }
};

struct ConnectionEnd {
    std::uint64_t connection = 0;
    bool dialed = false;
    static void visit(auto&& self, auto&& field) {
        field("connection", self.connection);
        field("dialed", self.dialed);
    }
};

/// A frame's checksum plus one, or zero if it has none.
struct Checksum {
    std::uint64_t stored = 0;

    static Checksum of(std::optional<std::uint32_t> sum) { return {sum ? *sum + 1ULL : 0}; }
    std::optional<std::uint32_t> value() const {
        if (stored == 0) return std::nullopt;
        return static_cast<std::uint32_t>(stored - 1);
    }
};

struct PeerFrame {
    std::uint64_t number = 0;  ///< unique in the run
    Blob bytes;
    ConnectionEnd sender{};  ///< only with the setting `connections`, like the next
    Checksum checksum{};
};

/// All that passes between two servers, except for the frames of their nodes.
struct LinkSignal {
    static constexpr const char* name = "link";
    enum class What : std::uint8_t { Connect, Frame, Close };
    std::uint64_t number = 0;  ///< counted together with PeerFrame::number
    ConnectionEnd sender;
    What what = What::Connect;
    std::string frame;
    Checksum checksum{};
    std::uint32_t version = 0;  ///< the highest version of links that the sender speaks

    std::string text() const;
    static void visit(auto&& self, auto&& field) {
        field("number", self.number);
        field("sender", self.sender);
        field("what", self.what);
        field("frame", self.frame);
        field("checksum", self.checksum.stored);
        field("version", self.version);
    }
};

/// The kinds at which faults can be aimed.
std::vector<world::MessageKind> message_kinds();
std::uint16_t request_kind(Verb verb);
std::uint16_t response_kind(Verb verb);

}  // namespace lockstep::services::lockstepd

namespace lockstep::sim {

template <>
struct PayloadTraits<services::lockstepd::HttpRequest>
    : world::PlainPayload<services::lockstepd::HttpRequest, services::lockstepd::node_family> {
    static std::uint16_t kind_of(const services::lockstepd::HttpRequest& request) {
        return request_kind(request.verb);
    }
};

template <>
struct PayloadTraits<services::lockstepd::HttpResponse>
    : world::PlainPayload<services::lockstepd::HttpResponse, services::lockstepd::node_family + 1> {
    static std::uint16_t kind_of(const services::lockstepd::HttpResponse& response) {
        return response_kind(response.verb);
    }
};

template <>
struct PayloadTraits<services::lockstepd::HangUp>
    : world::PlainPayload<services::lockstepd::HangUp, services::lockstepd::node_family + 2> {};

/// The kinds before it belong to PeerFrame.
template <>
struct PayloadTraits<services::lockstepd::LinkSignal>
    : world::PlainPayload<services::lockstepd::LinkSignal, services::lockstepd::node_family + 32> {
};

template <>
struct PayloadTraits<services::lockstepd::PeerFrame> {
    using Frame = services::lockstepd::PeerFrame;
    static constexpr std::uint16_t kind = services::lockstepd::node_family + 3;
    static constexpr const char* name = "peer-frame";
    static constexpr bool encoded = true;
    static constexpr std::uint16_t kind_of_asks = kind;
    static constexpr std::uint16_t kind_of_replies = kind + 1;
    static std::uint16_t kind_of(const Frame& frame);
    static void encode(const Frame& frame, Writer& out);
    static bool decode(Reader& in, Frame& frame);
    static std::string print(const Frame& frame);
};

}  // namespace lockstep::sim
