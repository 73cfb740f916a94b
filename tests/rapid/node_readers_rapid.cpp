#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "core/node/call.hpp"
#include "tests/rapid/spelling.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <variant>
#include <vector>

namespace lockstep::test::node_readers {
namespace {

using node::Intent;
using node::Role;
using Meant = node::Verb;

/// The calls of docs/server/openapi.yaml, in the order of node::Verb. `{}` stands for a key or an
/// id.
struct Route {
    std::string_view method;
    std::string_view path;
    Role role = Role::Client;
};
constexpr std::array<Route, 15> routes{{
    {"POST", "/locks/{}/acquire"},
    {"POST", "/locks/{}/renew"},
    {"DELETE", "/locks/{}"},
    {"GET", "/locks/{}"},
    {"GET", "/locks"},
    {"POST", "/sessions"},
    {"POST", "/sessions/{}/renew"},
    {"DELETE", "/sessions/{}"},
    {"GET", "/health", Role::Stranger},
    {"GET", "/cluster", Role::Admin},
    {"POST", "/cluster/members", Role::Admin},
    {"POST", "/cluster/members/{}/promote", Role::Admin},
    {"DELETE", "/cluster/members/{}", Role::Admin},
    {"POST", "/cluster/leader", Role::Admin},
    {"GET", "/cluster/backup", Role::Admin},
}};
constexpr std::size_t longest_key = 1'024;

Duration span(Spelling& call, std::string_view name, Duration least, Duration most) {
    const auto ms = [](std::int64_t ns) { return static_cast<std::uint64_t>(ns / million); };
    return milliseconds(
        static_cast<std::int64_t>(call.number(name, ms(least.ns + million - 1), ms(most.ns))));
}

std::string session_id(Spelling& call, const node::Config& config, Intent& meant) {
    std::string id;
    for (std::uint32_t group = 0; group < config.groups; ++group) {
        meant.sessions.emplace_back(1 + call.luck.below(1'000));
        id += fmt::format("{}{}", group == 0 ? "" : "-", meant.sessions.back().value);
    }
    if (!call.spoils("session id is invalid")) return id;
    const std::string zero_first = "0" + id.substr(std::min(id.find('-'), id.size()));
    const std::string shorter = config.groups > 1 ? id.substr(0, id.rfind('-')) : "-";
    return call.one_of<std::string>({id + "-1", id + "x", zero_first, shorter});
}

std::string member_id(Spelling& call, Intent& meant) {
    if (call.spoils("member id is invalid"))
        return call.one_of<std::string>({"0", "4294967296", "1x", "-1"});
    meant.member = NodeId(call.one_of<std::uint32_t>({1, 7, UINT32_MAX}));
    return std::to_string(meant.member.value);
}

void spell_acquire(Spelling& call, const node::Config& config, Intent& meant) {
    if (call.optional()) meant.wait = span(call, "waitMs", {}, config.wait_max);
    if (call.luck.below(2) == 0) {
        meant.ttl = span(call, "leaseDurationMs", config.server.ttl_min, config.server.ttl_max);
        return;
    }
    call.put("sessionId", session_id(call, config, meant));
    if (call.spoils("leave out leaseDurationMs")) call.put("leaseDurationMs", "1000");
}

void spell_list(Spelling& call, Intent& meant) {
    if (call.optional()) meant.name = node::blob_of(call.text("prefix", 0, longest_key));
    if (call.optional()) meant.after = call.text("after", 0, longest_key);
    meant.limit =
        call.optional() ? static_cast<std::uint32_t>(call.number("limit", 1, 1'000)) : 100;
}

void spell_address(Spelling& call, Intent& meant) {
    meant.address =
        call.spoils("address is invalid")
            ? call.one_of<std::string>({":1", "7400", "h:0", "h:65536", "h:", "a b:1", "a/b:1"})
            : call.one_of<std::string>({"h:1", "[::1]:65535", "10.0.0.4:7400"});
    call.put("address", meant.address);
}

/// Returns the variable part of the path.
std::string spell(Spelling& call, const node::Config& config, Intent& meant) {
    const Meant verb = meant.verb;
    if (verb <= Meant::CloseSession && verb != Meant::Show && verb != Meant::List)
        meant.caller = node::blob_of(call.text("clientId", 1, 256));
    if (verb == Meant::Acquire) spell_acquire(call, config, meant);
    if (verb == Meant::Renew || verb == Meant::Release)
        meant.token = FencingToken(call.number("fencingToken", 0, UINT64_MAX));
    if (verb == Meant::List) spell_list(call, meant);
    if (verb == Meant::OpenSession)
        meant.ttl = span(call, "leaseDurationMs", config.server.ttl_min, config.server.ttl_max);
    if (verb == Meant::Join) spell_address(call, meant);
    if (verb == Meant::Transfer) {
        meant.member = NodeId(static_cast<std::uint32_t>(call.number("member", 1, UINT32_MAX)));
        if (call.optional())
            meant.group = static_cast<std::uint32_t>(call.number("group", 0, config.groups - 1));
    }
    if (verb == Meant::RenewSession || verb == Meant::CloseSession)
        return session_id(call, config, meant);
    if (verb == Meant::Promote || verb == Meant::Remove) return member_id(call, meant);
    if (verb > Meant::Show) return {};
    const std::string key = call.value("the resource key", 1, longest_key);
    meant.name = node::blob_of(key);
    return call.escaped(key, false);
}

bool same(const Intent& a, const Intent& b) {
    const auto all = [](const Intent& i) {
        return std::tie(i.verb, i.name, i.caller, i.idempotency_key, i.token, i.ttl, i.wait,
                        i.sessions, i.after, i.limit, i.member, i.address, i.group);
    };
    return all(a) == all(b);
}

/// Returns the methods that the route's path allows.
std::string_view methods_of(const Route& route) {
    return route.path == "/locks/{}" ? "GET, DELETE" : route.method;
}

}  // namespace

/// Spells a call with values at their limits, and with at most one flaw. The node must read exactly
/// what was meant, or refuse the call and name the flaw.
void spell_and_parse(Luck& luck) {
    node::Config config;
    config.groups = 1 + static_cast<std::uint32_t>(luck.below(3));
    const std::size_t place = luck.below(routes.size());
    const Route& route = routes.at(place);
    Intent meant{static_cast<Meant>(place)};
    Spelling call(luck);
    std::string path = fmt::format(fmt::runtime(route.path), spell(call, config, meant));
    std::string_view method = route.method == "GET" && luck.below(4) == 0 ? "HEAD" : route.method;
    Role role = luck.below(4) == 0 ? Role::Admin : route.role;
    if (call.optional()) meant.idempotency_key.assign(call.one_of<std::size_t>({1, 256}), 'k');

    if (call.spoils("Idempotency-Key has over")) meant.idempotency_key.assign(257, 'k');
    if (call.spoils("malformed"))
        path = call.one_of<std::string>({path.substr(1), path + "%", path + "%4", path + "%4g"});
    if (role != Role::Stranger && call.spoils("no such call", 404)) path += "/other/path";
    if (role != Role::Stranger && call.spoils("wrong method", 405)) method = "PUT";
    if (route.role == Role::Admin && call.spoils("OU=admin", 403)) role = Role::Client;
    if (call.spoils("client certificate", 401)) {
        role = Role::Stranger;
        if (route.role == Role::Stranger || luck.below(2) == 0) method = "PUT";
    }
    const std::string target = path + call.query();
    const std::string body = call.body();

    const auto read = node::parse({method, target, body, meant.idempotency_key, role}, config);
    const auto* intent = std::get_if<Intent>(&read);
    const auto* refusal = std::get_if<node::Response>(&read);
    const bool as_meant = call.flaw().empty()
                              ? intent != nullptr && same(*intent, meant)
                              : refusal != nullptr && refusal->status == call.status() &&
                                    refusal->body.contains(call.flaw()) &&
                                    (refusal->status != 405 || refusal->allow == methods_of(route));
    LOCKSTEP_ASSERT(as_meant, "a server would misread {} {:.200} {:.200}; flaw: '{}'; answer: {}",
                    method, target, body, call.flaw(), refusal != nullptr ? refusal->body : "none");
}

void damage_frame(Luck& luck) {
    const node::Config own{7, NodeId(1), 2};
    node::Config sender{own.cluster, NodeId(2), own.groups};
    const std::array<node::Content, 4> contents{
        raft::Message(raft::VoteRequest{Term(3), LogIndex(5), Term(2), true}),
        node::Ask{.id = luck.next(), .term = Term(3), .after = "a", .limit = 9},
        node::Reply{.ttl = seconds(1)}, node::Wake{}};
    Writer written;
    node::encode({own.self, static_cast<std::uint32_t>(luck.below(own.groups)),
                  contents.at(luck.below(contents.size()))},
                 sender, written);
    const std::span<const std::byte> frame = written.bytes();
    node::Letter letter = node::open_letter(frame, own).value();
    letter.peer = own.self;
    Writer copy;
    node::encode(letter, sender, copy);
    LOCKSTEP_ASSERT(std::ranges::equal(copy.bytes(), frame),
                    "a frame of member {} does not survive the codec", sender.self.value);

    enum Flaw : std::uint8_t {
        None,
        Cluster,
        Sender,
        Receiver,
        Group,
        Lease,
        Order,
        Name,
        Longer,
        Cut
    };
    const auto flaw = static_cast<Flaw>(luck.below(Cut + 1));
    const Duration too_long = node::longest_lease + Duration{1};
    const std::string name(flaw == Name ? longest_key + 1 : longest_key, 'x');
    if (flaw == Cluster) ++sender.cluster;
    if (flaw == Sender) sender.self = luck.below(2) == 0 ? own.self : NodeId();
    if (flaw == Receiver) letter.peer = own.self.next();
    if (flaw == Group) letter.group = own.groups;
    if (flaw == Lease) letter.content = node::Reply{.ttl = too_long};
    if (flaw == Order) letter.content = node::Ask{.order = {.ttl = too_long}};
    if (flaw == Name || flaw == None)
        letter.content = node::Ask{.order = {.name = node::blob_of(name)}};
    copy.clear();
    node::encode(letter, sender, copy);
    if (flaw == Longer) copy.u8(0);
    const auto bytes = flaw == Cut ? frame.first(luck.below(frame.size())) : copy.bytes();
    LOCKSTEP_ASSERT(node::open_letter(bytes, own).has_value() == (flaw == None),
                    "a server would misjudge a frame with flaw {}", static_cast<int>(flaw));
}

TEST_CASE("node: it reads each call as meant, or names its flaw") {
    check_with_luck(4000, spell_and_parse);
}

TEST_CASE("node: it refuses a foreign or damaged frame") {
    check_with_luck(500, damage_frame);
}

}  // namespace lockstep::test::node_readers
