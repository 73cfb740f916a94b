#include "serve/common/time.hpp"
#include "serve/ctl/commands.hpp"
#include "serve/ctl/output.hpp"
#include "serve/ctl/service.hpp"
#include "text/text.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <thread>
#include <unistd.h>
#include <utility>
#include <vector>

namespace lockstep::ctl {
namespace {

std::uint64_t sum_over_groups(const Json& view, const char* name) {
    std::uint64_t sum = 0;
    for (const Json& group : view.at("groups")) sum += group.at(name).get<std::uint64_t>();
    return sum;
}

/// A member counts as a voter only if it votes in every group.
std::map<std::uint64_t, Json> members_in(const Json& view) {
    std::map<std::uint64_t, Json> members;
    std::map<std::uint64_t, std::size_t> votes;
    for (const Json& group : view.at("groups")) {
        for (const Json& member : group.at("members")) {
            const auto id = member.at("id").get<std::uint64_t>();
            members.emplace(id, member);
            votes[id] += member.at("voter") == true ? 1 : 0;
        }
    }
    for (auto& [id, member] : members) member["voter"] = votes[id] == view.at("groups").size();
    return members;
}

/// Adds the member's own `view` of the cluster, or an `error`.
void ask_member(Service& service, const Json& cluster, Json& member) {
    const auto servers =
        serve::parse_servers(member.at("address").get<std::string>(), service.access().tls);
    if (!servers) {
        member["error"] = servers.error().message;
        return;
    }
    const Duration timeout = std::min(service.access().timeout, seconds(3));
    Reply reply = service.attempt_at(servers.value().front(), {"GET", "/cluster", {}, {}, timeout});
    if (reply.status != 200)
        member["error"] = reply.reason;
    else if (reply.body.at("cluster") != cluster || reply.body.at("member") != member.at("id"))
        member["error"] = "another server answers at this address";
    else
        member["view"] = std::move(reply.body);
}

/// Asks each member. The first server may be behind, so the newest view decides who is a member.
Json survey(Service& service, Json newest) {
    std::map<std::uint64_t, Json> asked;
    while (true) {
        const std::uint64_t committed = sum_over_groups(newest, "commitIndex");
        const std::size_t known = asked.size();
        Json members = Json::array();
        for (auto& [id, member] : members_in(newest)) {
            const auto [answer, is_new] = asked.emplace(id, member);
            if (is_new) ask_member(service, newest.at("cluster"), answer->second);
            answer->second["voter"] = member.at("voter");
            members.push_back(answer->second);
        }
        if (asked.size() == known) return members;
        for (const Json& member : members) {
            if (member.contains("view") &&
                sum_over_groups(member.at("view"), "commitIndex") >
                    std::max(committed, sum_over_groups(newest, "commitIndex")))
                newest = member.at("view");
        }
    }
}

/// For each group, the highest commit index that a member has reported.
std::vector<std::uint64_t> commit_indexes(const Json& members) {
    std::vector<std::uint64_t> highest;
    for (const Json& member : members) {
        if (!member.contains("view")) continue;
        const Json& groups = member.at("view").at("groups");
        highest.resize(std::max(highest.size(), groups.size()));
        for (std::size_t i = 0; i < groups.size(); ++i)
            highest[i] = std::max(highest[i], groups[i].at("commitIndex").get<std::uint64_t>());
    }
    return highest;
}

std::uint64_t entries_behind(const Json& member, const std::vector<std::uint64_t>& committed) {
    if (!member.contains("view")) return 0;
    std::uint64_t missing = 0;
    for (std::size_t i = 0; i < committed.size(); ++i) {
        const Json& applied = member.at("view").at("groups").at(i).at("appliedIndex");
        missing += committed[i] - std::min(committed[i], applied.get<std::uint64_t>());
    }
    return missing;
}

/// Adds `behind` to each member that lacks committed entries. Even a healthy follower learns of a
/// commit only with the next heartbeat, so the members get some time.
void mark_stragglers(Service& service, const Json& cluster, Json& members) {
    const std::vector<std::uint64_t> committed = commit_indexes(members);
    const LocalTime end = serve::boot_time() + std::min(service.access().timeout, seconds(3));
    for (Json& member : members) {
        while (entries_behind(member, committed) > 0) {
            std::this_thread::sleep_for(std::chrono::milliseconds(50));
            member.erase("view");
            ask_member(service, cluster, member);
            if (serve::boot_time() >= end) break;
        }
        if (const std::uint64_t missing = entries_behind(member, committed); missing > 0)
            member["behind"] = missing;
    }
}

/// The groups that the member believes to lead.
std::vector<std::uint64_t> groups_led_by(const Json& member) {
    std::vector<std::uint64_t> led;
    if (!member.contains("view")) return led;
    for (const Json& group : member.at("view").at("groups"))
        if (group.at("leader") == member.at("id")) led.push_back(group.at("group"));
    return led;
}

/// Returns an empty text if the member is up to date, and each of its groups can grant locks.
std::string trouble_of(const Json& member) {
    if (member.contains("error")) return "no answer: " + member.at("error").get<std::string>();
    for (const Json& group : member.at("view").at("groups"))
        if (group.at("leader") == 0) return "knows no leader";
    if (member.contains("behind"))
        return "catching up; entries behind: " +
               harness::grouped(member.at("behind").get<std::uint64_t>());
    for (const Json& group : member.at("view").at("groups"))
        if (group.at("quiet") == true)
            return "restored: grants nothing until old leases have ended";
    return "";
}

std::string role_of(const Json& member, std::uint64_t shards) {
    const std::size_t led = groups_led_by(member).size();
    if (led > 0) return shards == 1 ? "leader" : fmt::format("leader of {}", led);
    return member.at("voter") == true ? "voter" : "learner";
}

std::string status_text(const Json& status) {
    using Align = harness::Table::Align;
    const auto shards = status.at("shards").get<std::uint64_t>();
    harness::Table table(
        {Align::Left, Align::Left, Align::Left, Align::Right, Align::Right, Align::Left});
    table.row({{"member"}, {"address"}, {"role"}, {"applied"}, {"locks"}, {"state"}});
    for (const Json& member : status.at("members")) {
        const auto count = [&](const char* name) {
            return member.contains("view")
                       ? harness::grouped(sum_over_groups(member.at("view"), name))
                       : "-";
        };
        const std::string trouble = harness::printable(trouble_of(member));
        table.row({{member.at("id").dump()},
                   {harness::printable(member.at("address").get<std::string>())},
                   {role_of(member, shards)},
                   {count("appliedIndex")},
                   {count("locks")},
                   {trouble.empty() ? "ok" : trouble,
                    trouble.empty() ? harness::Tone::Good : harness::Tone::Bad}});
    }
    return fmt::format("cluster {}, {} shard{}\n",
                       harness::printable(status.at("cluster").get<std::string>()), shards,
                       shards == 1 ? "" : "s") +
           table.text(harness::paint_for(STDOUT_FILENO));
}

}  // namespace

Exit show_status(const Options& options) {
    Service service(access_in(options));
    const Json first = service.get("/cluster");
    Json members = survey(service, first);
    mark_stragglers(service, first.at("cluster"), members);
    const bool healthy =
        !members.empty() && std::all_of(members.begin(), members.end(),
                                        [](const Json& m) { return trouble_of(m).empty(); });
    const Json status = {{"cluster", first.at("cluster")},
                         {"shards", first.at("shards")},
                         {"healthy", healthy},
                         {"members", members}};
    print(options.json ? json_text(status, 2) + "\n" : status_text(status));
    if (members.empty()) note("this server has joined, but has not heard from a leader yet");
    return healthy ? Exit::Done : Exit::Refused;
}

}  // namespace lockstep::ctl
