// How a server reads a request.
#include "core/node/call.hpp"
#include "scenarios/services/lockstepd/sides/sides.hpp"

#include <variant>

namespace lockstep {

base_calls::Part lockstep_own_request() {
    return [](base_calls::Reading in) {
        using sides::in_ms, sides::yes_or_no;
        node::Config config;
        config.groups = static_cast<std::uint32_t>(in.word());
        if (in.word() != 0) {
            config.server.ttl_min = milliseconds(1);
            config.server.ttl_max = node::longest_lease;
            config.wait_max = seconds(604'800);  // the most that --wait-max takes
        }
        node::Request request{in.text(), in.text(), in.text(), in.text()};
        const std::string_view named = in.text();
        for (const node::Role role : {node::Role::Stranger, node::Role::Admin, node::Role::Monitor})
            if (sides::enumerator_name(role) == named) request.role = role;
        const auto read = node::parse(request, config);
        base_calls::Words out;
        if (const auto* refusal = std::get_if<node::Response>(&read))
            return out
                .put("refusal", refusal->body.substr(0, refusal->body.find('\n')), "status",
                     std::to_string(refusal->status), "body", refusal->body)
                .bytes;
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
