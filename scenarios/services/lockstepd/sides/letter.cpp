// How a server reads the frame of another. Only explanations use this.
#include "core/lock/command.hpp"
#include "core/node/ask.hpp"
#include "core/raft/codec.hpp"
#include "scenarios/services/lockstepd/sides/sides.hpp"

#include <sstream>
#include <variant>

namespace lockstep {
namespace {

/// A server ignores an append with an entry that it cannot decode.
std::string command_in(const raft::Entry& entry) {
    if (const auto order = lock::decode_order(entry.command.bytes()))
        return std::string(sides::enumerator_name(order->kind));
    lock::Command command;
    if (!lock::decode(entry.command.bytes(), command)) return "unknown";
    const std::string text = lock::to_string(command);
    return text.substr(0, text.find(' '));
}

}  // namespace

base_calls::Part lockstep_own_letter() {
    return [](base_calls::Reading in) {
        using sides::enumerator_name, sides::in_ms, std::to_string;
        node::Config own;
        own.cluster = in.word();
        own.groups = static_cast<std::uint32_t>(in.word());
        own.self = NodeId(static_cast<std::uint32_t>(in.word()));
        const auto letter = node::open_letter(sides::bytes_of(in.text()), own);
        base_calls::Words out;
        if (!letter) return out.put("refusal", letter.error().message).bytes;
        const node::Content& content = letter.value().content;
        if (const auto* message = std::get_if<raft::Message>(&content)) {
            std::istringstream words(raft::to_string(*message));
            for (std::string word; words >> word;) {
                const std::size_t sign = word.find('=');
                if (out.bytes.empty()) out.put("message", word);
                if (sign != word.npos) out.put(word.substr(0, sign), word.substr(sign + 1));
            }
            if (const auto* append = std::get_if<raft::AppendRequest>(message))
                for (const raft::Entry& entry : append->entries)
                    out.put("entry " + to_string(entry.index.value), command_in(entry));
        } else if (const auto* ask = std::get_if<node::Ask>(&content)) {
            const lock::Order& order = ask->order;
            out.put("message", "forward", "kind", enumerator_name(ask->kind), "order",
                    enumerator_name(order.kind));
            out.put("term", to_string(ask->term.value), "limit", to_string(ask->limit));
            out.put("lock", order.name.text(), "client", order.caller.text(), "value",
                    order.value.text());
            out.put("session", to_string(order.session.value), "token",
                    to_string(order.token.value));
            out.put("lease", in_ms(order.ttl), "minimum-time", in_ms(order.at_least), "waits",
                    sides::yes_or_no(order.waits));
        } else if (const auto* reply = std::get_if<node::Reply>(&content)) {
            out.put("message", "forward-reply", "status", enumerator_name(reply->status), "change",
                    enumerator_name(reply->change));
            out.put("session", to_string(reply->session.value), "token",
                    to_string(reply->token.value));
            out.put("lease", in_ms(reply->ttl), "locks", to_string(reply->locks.size()));
        }
        return std::move(out.bytes);
    };
}

}  // namespace lockstep
