// How a server reads and writes a greeting, or a list of addresses.
#include "core/node/greeting.hpp"

#include "scenarios/services/lockstepd/sides/sides.hpp"

namespace lockstep {

base_calls::Part lockstep_own_greeting() {
    return [](base_calls::Reading in) {
        node::Hello own;
        own.cluster = in.word();
        own.groups = static_cast<std::uint32_t>(in.word());
        own.member = NodeId(static_cast<std::uint32_t>(in.word()));
        const auto frame = sides::bytes_of(in.text());
        base_calls::Words out;
        if (in.word() != 0) {
            const auto read = node::read_hello(frame, own);
            if (!read) return out.put("", "refusal", read.error().message).bytes;
            const node::Hello& hello = read.value();
            out.put(node::encode_hello(hello).text(), "sender", std::to_string(hello.member.value),
                    "address", hello.address, "receiver", std::to_string(hello.receiver.value));
            return std::move(out.bytes);
        }
        const auto addresses = node::read_addresses(frame);
        if (!addresses) return out.put("", "refusal", "it is no list of addresses").bytes;
        std::string all;
        for (const auto& [member, address] : *addresses)
            all.append(std::to_string(member.value)).append("@").append(address) += ',';
        return out.put(node::encode_addresses(*addresses).text(), "addresses", all).bytes;
    };
}

}  // namespace lockstep
