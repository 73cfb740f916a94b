#include "core/base/format.hpp"
#include "core/base/strings.hpp"
#include "serve/ctl/commands.hpp"
#include "serve/ctl/output.hpp"
#include "serve/ctl/service.hpp"
#include "support/text/text.hpp"

#include <cstdint>
#include <string>
#include <utility>

namespace lockstep::ctl {
namespace {

Json all_locks(Service& service, const std::string& prefix) {
    Json locks = Json::array();
    std::string target = "/locks?limit=1000";
    if (!prefix.empty()) target += "&prefix=" + percent_encoded(prefix);
    for (std::string after;;) {
        Json page = service.get(target + after, "locks");
        for (Json& lock : page.at("locks")) locks.push_back(std::move(lock));
        if (page.at("more") != true || page.at("locks").empty()) return locks;
        after = "&after=" + percent_encoded(locks.back().at("resourceKey").get<std::string>());
    }
}

/// In whole tenths of a second.
std::string time_left(const Json& body, const char* name = "remainingMs") {
    return text::span_text(milliseconds(body.at(name).get<std::int64_t>() / 100 * 100));
}

std::string since_text(const Json& holder) {
    const auto since = holder.at("heldSince").get<std::string>();
    return fmt::format("{}since {}Z", holder.at("heldForIsExact") == true ? "" : "at least ",
                       text::printable(since.substr(0, since.find('.'))));
}

std::string locks_text(const Json& locks) {
    if (locks.empty()) return "no lock is held\n";
    using Align = text::Table::Align;
    const auto text = [](const Json& value) { return text::printable(value.get<std::string>()); };
    text::Table table({Align::Left, Align::Left, Align::Right, Align::Right, Align::Right,
                       Align::Right, Align::Left});
    table.row({{"lock"}, {"holder"}, {"token"}, {"lease"}, {"waiters"}, {"left"}, {"held"}});
    for (const Json& lock : locks) {
        const std::string name = text(lock.at("resourceKey"));
        const std::string waiters = lock.at("waiterCount").dump();
        if (const auto holder = lock.find("holder"); holder != lock.end()) {
            const Duration lease = milliseconds(holder->at("leaseDurationMs").get<std::uint32_t>());
            table.row({{name},
                       {text(holder->at("clientId"))},
                       {holder->at("fencingToken").dump()},
                       {text::span_text(lease)},
                       {waiters},
                       {holder->contains("remainingMs") ? time_left(*holder) : "-"},
                       {since_text(*holder)}});
            if (holder->contains("value")) table.note({"value: " + text(holder->at("value"))});
            if (holder->contains("atLeastMs"))
                table.note({"left of --at-least: " + time_left(*holder, "atLeastMs")});
            if (holder->value("revoked", false)) table.note({"revoked: it cannot be renewed"});
        } else {
            table.row({{name}, {"(free)"}, {"-"}, {"-"}, {waiters}, {"-"}, {"-"}});
        }
        for (const Json& waiter : lock.value("waiters", Json::array()))
            table.note({"waiting: " + text(waiter.at("clientId"))});
    }
    return table.text({}, "");
}

}  // namespace

void show_locks(const Options& options) {
    Service service(access_in(options));
    const Json locks =
        options.name.empty()
            ? all_locks(service, options.prefix)
            : Json::array({service.get("/locks/" + percent_encoded(options.name), "resourceKey")});
    print(options.json ? json_text({{"locks", locks}}, 2) + "\n" : locks_text(locks));
}

void release_lock(const Options& options) {
    if (options.name.empty()) throw Failure(Exit::Usage, "NAME is empty; expected a lock's name");
    const std::string name = text::shell_word(options.name);
    if (!options.force)
        throw Failure(Exit::Usage,
                      "release takes a lock from its holder, so it needs --force; to see the "
                      "holder, type: lockstepctl locks " +
                          name);
    Service service(access_in(options));
    const std::string path = "/locks/" + percent_encoded(options.name);
    const Json lock =
        service.get(path, "resourceKey");  // also finds a server that knows the leader
    if (!lock.contains("holder")) throw Failure(Exit::Refused, "nobody holds the lock " + name);
    // With the token, a late call cannot hit the next holder.
    const Json body{{"fencingToken", lock.at("holder").at("fencingToken")},
                    {"immediately", options.immediately}};
    const Reply reply =
        service.attempt({"POST", path + "/revoke", json_text(body), "", seconds(25)}, "revoked");
    if (reply.status == 504 || reply.problem == serve::HttpAnswer::Problem::Unknown)
        throw Failure(Exit::Unavailable,
                      fmt::format("{}: no clear answer came, and the lock may have been revoked; "
                                  "check: lockstepctl locks {}",
                                  reply.server, name));
    if (reply.status != 200) throw reply.failure();

    const std::string holder =
        fmt::format("{} (token {})", text::printable(reply.body.at("clientId").get<std::string>()),
                    reply.body.at("fencingToken").dump());
    if (!options.immediately)
        return print(
            fmt::format("{} is taken from {}; the next holder waits for the {} that are "
                        "left of its lease\n",
                        name, holder, time_left(reply.body)));
    print(fmt::format("{} is taken from {} at once\n", name, holder));
    note(
        "the old holder may work on beside the next one until its lease is over; only a store "
        "that checks tokens stops it");
}

}  // namespace lockstep::ctl
