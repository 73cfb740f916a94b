// How a server reads a request, if its settings allow the longest leases that it can have.
#include "core/node/call.hpp"
#include "scenarios/services/lockstepd/sides/sides.hpp"

#include <variant>

namespace lockstep {

base_calls::Part lockstep_own_request() {
    return [](base_calls::Reading in) {
        using sides::in_ms, sides::yes_or_no;
        node::Config config;
        config.groups = static_cast<std::uint32_t>(in.word());
        config.server.ttl_min = milliseconds(1);
        config.server.ttl_max = node::longest_lease;
        const auto read = node::parse({in.text(), in.text(), in.text(), in.text()}, config);
        base_calls::Words out;
        if (const auto* refusal = std::get_if<node::Response>(&read))
            return out.put("refusal", refusal->body.substr(0, refusal->body.find('\n'))).bytes;
        const auto& intent = std::get<node::Intent>(read);
        out.put("lock", intent.name.text(), "client", intent.caller.text(), "value",
                intent.value.text());
        out.put("session", sides::numbers_of(intent.sessions), "token",
                std::to_string(intent.token.value));
        out.put("lease", in_ms(intent.ttl), "wait", in_ms(intent.wait), "minimum-time",
                in_ms(intent.at_least));
        out.put("partial", yes_or_no(intent.partial), "keeps-place", yes_or_no(intent.keeps_place),
                "after-minimum-time", yes_or_no(intent.closes_later));
        return std::move(out.bytes);
    };
}

}  // namespace lockstep
