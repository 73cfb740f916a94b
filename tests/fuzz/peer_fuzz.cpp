// The input is what another server sends: a hello, and frames. Each hello and frame that is taken
// can be written and read again. A node gets the frames, and refuses or survives them.
//
// Raft trusts its members: a well-formed message that lies may break an assertion, which stops the
// server. Nothing else may.
#include "core/base/assert.hpp"
#include "core/node/ask.hpp"
#include "serve/daemon/connections/peer_protocol.hpp"
#include "tests/fuzz/fuzz.hpp"
#include "tests/fuzz/lone_node.hpp"

#include <string>
#include <string_view>
#include <utility>
#include <variant>

namespace {

namespace node = lockstep::node;
namespace serve = lockstep::serve;
using lockstep::NodeId;
using lockstep::fuzz::demand;

void check_hello(std::span<const std::byte> payload) {
    if (const auto addresses = node::read_addresses(payload))
        demand(node::read_addresses(node::encode_addresses(*addresses).bytes()) == addresses,
               "a list of addresses changes");
    const node::Hello own{7, 2, NodeId(1), {}};
    const auto hello = node::read_hello(payload, own);
    if (!hello) return;
    std::string written;
    serve::append_frame(written, node::encode_hello(hello.value()).bytes());
    const auto frame = serve::read_frame(written, serve::max_hello);
    demand(frame && frame.value().size == written.size(), "a hello is no whole frame");
    const auto again = node::read_hello(frame.value().payload, own);
    demand(again && again.value() == hello.value(), "a hello changes");
}

/// Returns true if the frame is a message of Raft.
bool check_letter(std::span<const std::byte> payload, const node::Config& own) {
    auto letter = node::open_letter(payload, own);
    if (!letter) return false;
    node::Config sender = own;
    sender.self = std::exchange(letter.value().peer, own.self);
    lockstep::Writer written;
    node::encode(letter.value(), sender, written);
    demand(node::open_letter(written.bytes(), own).has_value(), "a frame cannot be written again");
    return std::holds_alternative<lockstep::raft::Message>(letter.value().content);
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer chooses the name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    std::string_view input(reinterpret_cast<const char*>(data), size);
    demand(serve::offered_version(input) > 0, "a response offers version 0");
    if (const auto upgrade = serve::read_upgrade_response(input))
        input.remove_prefix(upgrade.value().size);

    lockstep::fuzz::LoneNode lone;
    lone.node.on_request(node::CallId(1),
                         {"POST", "/locks/a/acquire", R"({"clientId":"a","leaseDurationMs":900})"},
                         lone.now, lone.effects);
    lone.settle();
    bool may_lie = false;
    while (true) {
        const auto frame = serve::read_frame(input, serve::max_frame);
        if (!frame || frame.value().size == 0) return 0;
        demand(frame.value().size <= input.size(), "a frame is longer than the input");
        input.remove_prefix(frame.value().size);
        check_hello(frame.value().payload);
        may_lie = check_letter(frame.value().payload, lone.node.config()) || may_lie;
        try {
            lone.node.on_frame(frame.value().payload, lone.now, lone.effects);
            lone.pass(lockstep::milliseconds(200));
        } catch (const lockstep::AssertionFailed& failed) {
            demand(may_lie, failed.what());
            return 0;
        }
    }
}
