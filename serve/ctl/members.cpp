#include "core/base/format.hpp"
#include "serve/ctl/commands.hpp"
#include "serve/ctl/output.hpp"
#include "serve/ctl/service.hpp"

#include <cstdint>
#include <string>

namespace lockstep::ctl {
namespace {

/// Sends a change once. A repetition could be refused because the first one has worked.
void change(const Options& options, const char* method, const std::string& target,
            const Json& body) {
    constexpr Duration longest_change = seconds(25);  // a server gives up after 20 s
    Service service(access_in(options));
    service.get("/health", "healthy");  // finds a server that knows the leaders
    const Reply reply =
        service.attempt({method, target, json_text(body), "", longest_change}, "done");
    if (reply.status == 200) return;
    if (reply.status == 504 || reply.problem == serve::HttpAnswer::Problem::Unknown)
        throw Failure(Exit::Unavailable,
                      fmt::format("{}: {}; the change may have been made, so check: lockstepctl "
                                  "status",
                                  reply.server, reply.reason));
    throw reply.failure();
}

}  // namespace

void add_member(const Options& options) {
    const std::uint32_t member = options.member.value_or(0);
    change(options, "POST", fmt::format("/cluster/members/{}/promote", member), Json::object());
    print(fmt::format("member {} is a voter\n", member));
}

void remove_member(const Options& options) {
    const std::uint32_t member = options.member.value_or(0);
    change(options, "DELETE", fmt::format("/cluster/members/{}", member), Json::object());
    print(fmt::format("member {} is removed; stop its server\n", member));
}

void transfer_leadership(const Options& options) {
    const std::uint32_t member = options.member.value_or(0);
    Json body = {{"member", member}};
    if (options.group) body["group"] = *options.group;
    change(options, "POST", "/cluster/leader", body);
    print(fmt::format("member {} is the leader{}\n", member,
                      options.group ? fmt::format(" of shard {}", *options.group) : ""));
}

}  // namespace lockstep::ctl
