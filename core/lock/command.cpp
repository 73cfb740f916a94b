#include "core/lock/command.hpp"

#include "core/lock/first_layout.hpp"
#include "core/wire/fields.hpp"

#include <array>
#include <type_traits>

namespace lockstep::lock {
namespace {

/// The fields of commands that only servers create. The fields of client requests are in
/// core/wire/fields.hpp.
void fields(wire::Is<Open> auto& m, auto&& f) {
    f("nonce", m.nonce);
    f("ttl", m.ttl);
    f("client", m.client);
    f("hold_max", m.hold_max);
}
void fields(wire::Is<Expire> auto& m, auto&& f) {
    f("session", m.session);
    f("term", m.term);
    f("delay", m.delay);
}
void fields(wire::Is<EndHold> auto& m, auto&& f) {
    f("lock", m.lock);
    f("token", m.token);
    f("term", m.term);
}
void fields(wire::Is<EndDelay> auto& m, auto&& f) {
    f("lock", m.lock);
    f("token", m.token);
    f("term", m.term);
}
void fields(wire::Is<Limits> auto& m, auto&& f) {
    f("sessions", m.sessions);
    f("locks_per_session", m.locks_per_session);
    f("requests_per_session", m.requests_per_session);
    f("waiters", m.waiters);
    f("ended_nonces", m.ended_nonces);
    f("idle_clients", m.idle_clients);
}

void fields(wire::Is<ClearCheckpoint> auto& m, auto&& f) {
    f("session", m.session);
}

// Checkpoint is the only command with a list of leases, which wire's field functions do not
// support.
void write(const Checkpoint& m, Writer& out) {
    out.id(m.term);
    out.varint(m.leases.size());
    for (const Remaining& lease : m.leases) {
        out.id(lease.session);
        out.duration(lease.left);
    }
}
void read(Reader& in, Checkpoint& m) {
    m.term = in.id<Term>();
    m.leases.clear();
    SessionId last;
    for (std::size_t left = in.count(); left > 0 && !in.failed(); --left) {
        const auto session = in.id<SessionId>();
        const Duration remaining = in.duration();
        if (session <= last || remaining.ns < 0) in.fail();
        last = session;
        m.leases.push_back({session, remaining});
    }
}
void print(const Checkpoint& m, std::string& text) {
    wire::FieldPrinter printer(text);
    printer("term", m.term);
    printer("sessions", std::uint64_t{m.leases.size()});
}

void write(const auto& m, Writer& out) {
    fields(m, wire::FieldWriter(out));
}
void read(Reader& in, auto& m) {
    fields(m, wire::FieldReader(in));
}
void print(const auto& m, std::string& text) {
    fields(m, wire::FieldPrinter(text));
}

template <class Kind>
[[gnu::flatten]] bool decode_as(std::span<const std::byte> bytes, Command& command) {
    Reader in(bytes);
    read(in, command.emplace<Kind>());
    return in.done();
}
template <class... Kinds>
constexpr auto decoders_of(std::type_identity<std::variant<Kinds...>>) {
    return std::array{&decode_as<Kinds>...};
}
constexpr auto decoders = decoders_of(std::type_identity<Command>());

struct Name {
    std::string_view operator()(const Open&) const { return "open"; }
    std::string_view operator()(const Close&) const { return "close"; }
    std::string_view operator()(const Acquire&) const { return "acquire"; }
    std::string_view operator()(const Cancel&) const { return "cancel"; }
    std::string_view operator()(const Release&) const { return "release"; }
    std::string_view operator()(const Expire&) const { return "expire"; }
    std::string_view operator()(const EndHold&) const { return "end-hold"; }
    std::string_view operator()(const EndDelay&) const { return "end-delay"; }
    std::string_view operator()(const Checkpoint&) const { return "checkpoint"; }
    std::string_view operator()(const ClearCheckpoint&) const { return "clear-checkpoint"; }
};

/// The first byte of a Configure entry. Commands begin with their place in the variant.
constexpr std::uint8_t settings_kind = 0x80;

}  // namespace

void encode_limits(const Limits& limits, Writer& out) {
    write(limits, out);
}

Limits decode_limits(Reader& in) {
    Limits limits;
    read(in, limits);
    return limits;
}

Blob encode_settings(const Configure& settings) {
    Writer out;
    out.u8(settings_kind);
    encode_limits(settings.limits, out);
    return Blob::copy_of(out.bytes());
}

std::optional<Configure> decode_settings(std::span<const std::byte> bytes) {
    Reader in(bytes);
    if (in.u8() != settings_kind) return std::nullopt;
    const Configure settings{decode_limits(in)};
    return in.done() ? std::optional(settings) : std::nullopt;
}

Blob encode(const Command& command) {
    Writer scratch;
    return encode(command, scratch);
}

Blob encode(const Command& command, Writer& scratch) {
    scratch.clear();
    scratch.u8(static_cast<std::uint8_t>(command.index()));
    std::visit([&](const auto& m) { write(m, scratch); }, command);
    return Blob::copy_of(scratch.bytes());
}

bool decode(std::span<const std::byte> bytes, Command& command) {
    if (bytes.empty()) return false;
    const auto kind = static_cast<std::size_t>(bytes.front());
    return kind < decoders.size() &&
           (decoders[kind](bytes.subspan(1), command) || first_layout::decode(bytes, command));
}

std::string to_string(const Command& command) {
    std::string text(std::visit(Name{}, command));
    std::visit([&](const auto& m) { print(m, text); }, command);
    return text;
}

}  // namespace lockstep::lock
