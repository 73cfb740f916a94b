#include "core/base/format.hpp"
#include "serve/common/time.hpp"
#include "serve/ctl/commands.hpp"
#include "serve/ctl/output.hpp"
#include "serve/ctl/service.hpp"
#include "support/text/text.hpp"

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

/// Gives each member the lists `memberIn` and `voterIn` of its groups. It counts as a `voter` only
/// if it votes in every group.
std::map<std::uint64_t, Json> members_in(const Json& groups) {
    std::map<std::uint64_t, Json> members;
    for (const Json& group : groups) {
        for (const Json& member : group.at("members")) {
            const auto [place, is_new] =
                members.emplace(member.at("id").get<std::uint64_t>(), member);
            Json& known = place->second;
            if (is_new) known.update({{"memberIn", Json::array()}, {"voterIn", Json::array()}});
            known["memberIn"].push_back(group.at("group"));
            if (member.at("voter") == true) known["voterIn"].push_back(group.at("group"));
        }
    }
    for (auto& [id, member] : members)
        member["voter"] = member.at("voterIn").size() == groups.size();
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
    Reply reply =
        service.attempt_at(servers.value().front(), {"GET", "/cluster", {}, {}, timeout}, "groups");
    if (reply.status != 200)
        member["error"] = reply.reason;
    else if (reply.body.at("cluster") != cluster || reply.body.at("member") != member.at("id"))
        member["error"] = "another server answers at this address";
    else
        member["view"] = std::move(reply.body);
}

/// Asks each member. The first server may be behind, so the newest view of each group decides who
/// is a member.
Json survey(Service& service, const Json& first) {
    Json newest = first.at("groups");
    std::map<std::uint64_t, Json> asked;
    while (true) {
        const std::size_t known = asked.size();
        Json members = Json::array();
        for (auto& [id, member] : members_in(newest)) {
            const auto [answer, is_new] = asked.emplace(id, member);
            // A sole server has no address at its first start, or if it listens on all of them.
            if (member.at("address") == "" && member.at("id") == first.at("member"))
                answer->second["view"] = first;
            else if (is_new)
                ask_member(service, first.at("cluster"), answer->second);
            for (const char* name : {"voter", "memberIn", "voterIn"})
                answer->second[name] = member.at(name);
            members.push_back(answer->second);
        }
        if (asked.size() == known) return members;
        for (const Json& member : members) {
            if (!member.contains("view")) continue;
            for (std::size_t i = 0; i < newest.size(); ++i) {
                const Json& group = member.at("view").at("groups").at(i);
                if (group.at("commitIndex") > newest.at(i).at("commitIndex")) newest.at(i) = group;
            }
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
        const Json& group = member.at("view").at("groups").at(i);
        const auto applied = group.at("appliedIndex").get<std::uint64_t>();
        // A follower whose disk hangs still applies entries.
        const auto stored = group.at("storedIndex").get<std::uint64_t>();
        missing += committed[i] - std::min({committed[i], applied, stored});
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

/// Returns an empty text if the member votes in all shards.
std::string missing_votes_of(const Json& member, std::uint64_t shards) {
    const std::string id = member.at("id").dump();
    if (const std::size_t joined = member.at("memberIn").size(); joined < shards)
        return fmt::format("a member of only {} of {} shards; type: lockstepctl member remove {}",
                           joined, shards, id);
    const std::size_t votes = member.at("voterIn").size();
    if (votes == shards) return "";
    return fmt::format(
        "{}; type: lockstepctl member add {}",
        votes == 0 ? "has no vote" : fmt::format("votes in only {} of {} shards", votes, shards),
        id);
}

/// Returns an empty text unless the cluster is quiet after a restore.
std::string quiet_time_of(const Json& view) {
    bool quiet = false;
    auto left = view.value("quietForMs", std::int64_t{0});
    for (const Json& group : view.at("groups")) {
        quiet = quiet || group.at("quiet") == true;
        left = std::max(left, group.value("quietForMs", std::int64_t{0}));
    }
    if (!quiet) return "";
    const std::string text = "restored: grants nothing until old leases have ended";
    return left == 0 ? text : fmt::format("{}, in {} s", text, (left - 1) / 1'000 + 1);
}

/// Returns an empty text if the member is up to date, and each of its groups has a leader.
std::string outage_of(const Json& member) {
    if (member.contains("error")) return "no answer: " + member.at("error").get<std::string>();
    for (const Json& group : member.at("view").at("groups"))
        if (group.at("leader") == 0) return "knows no leader";
    if (member.contains("behind"))
        return "catching up; entries behind: " +
               text::grouped(member.at("behind").get<std::uint64_t>());
    return "";
}

/// Returns an empty text if the member is healthy.
std::string trouble_of(const Json& member, std::uint64_t shards) {
    std::string trouble = outage_of(member);
    if (trouble.empty()) trouble = quiet_time_of(member.at("view"));
    const std::string votes = missing_votes_of(member, shards);
    return trouble + (trouble.empty() || votes.empty() ? "" : ". Also: ") + votes;
}

/// How many more voters may fail in the weakest shard. Negative if a shard has no majority.
std::int64_t spare_voters(const Json& members, std::uint64_t shards) {
    std::vector<std::int64_t> voters(shards);
    std::vector<std::int64_t> working(shards);
    for (const Json& member : members) {
        for (const Json& group : member.at("voterIn")) {
            const auto shard = group.get<std::size_t>();
            ++voters.at(shard);
            if (member.contains("view") && !member.contains("behind") &&
                member.at("view").at("groups").at(shard).at("leader") != 0)
                ++working.at(shard);
        }
    }
    std::int64_t spare = std::ssize(members);
    for (std::size_t shard = 0; shard < shards; ++shard)
        spare = std::min(spare, working[shard] - (voters[shard] / 2 + 1));
    return spare;
}

/// One server without --bind-holders undoes the option of all others.
void add_binding_warnings(const Json& members, std::vector<std::string>& warnings) {
    const auto binds = [](const Json& member) {
        return member.contains("view") && member.at("view").value("bindsHolders", false);
    };
    if (std::ranges::none_of(members, binds)) return;
    for (const Json& member : members) {
        if (!member.contains("view") || binds(member)) continue;
        warnings.push_back(fmt::format(
            "member {}: {}", member.at("id").dump(),
            member.at("view").contains("bindsHolders")
                ? "runs without --bind-holders, unlike other members, so any client can release "
                  "any lock through it; restart it with that option"
                : "is too old to tell whether it runs with --bind-holders, as other members do; "
                  "check its options, or upgrade it"));
    }
}

/// What needs attention, also if all members work. A single server is taken to be meant so.
std::vector<std::string> warnings_for(const Json& members, std::int64_t spare) {
    std::vector<std::string> warnings;
    if (members.size() > 1 && spare <= 0)
        warnings.emplace_back(
            spare < 0 ? "no majority of the voters works"
                      : "no fault tolerance: the loss of one more voter stops the service");
    for (const Json& member : members) {
        if (!member.contains("view")) continue;
        for (const Json& text : member.at("view").value("warnings", Json::array()))
            warnings.push_back(
                fmt::format("member {}: {}", member.at("id").dump(), text.get<std::string>()));
    }
    add_binding_warnings(members, warnings);
    return warnings;
}

std::string role_of(const Json& member, std::uint64_t shards) {
    const std::size_t led = groups_led_by(member).size();
    if (led > 0) return shards == 1 ? "leader" : fmt::format("leader of {}", led);
    if (member.at("voter") == true) return "voter";
    const std::size_t votes = member.at("voterIn").size();
    return votes == 0 ? "learner" : fmt::format("voter in {}", votes);
}

std::string status_text(const Json& status) {
    using Align = text::Table::Align;
    const auto shards = status.at("shards").get<std::uint64_t>();
    text::Table table(
        {Align::Left, Align::Left, Align::Left, Align::Right, Align::Right, Align::Left});
    table.row({{"member"}, {"address"}, {"role"}, {"applied"}, {"locks"}, {"state"}});
    for (const Json& member : status.at("members")) {
        const auto count = [&](const char* name) {
            return member.contains("view") ? text::grouped(sum_over_groups(member.at("view"), name))
                                           : "-";
        };
        const std::string trouble = text::printable(trouble_of(member, shards));
        table.row({{member.at("id").dump()},
                   {text::printable(member.at("address").get<std::string>())},
                   {role_of(member, shards)},
                   {count("appliedIndex")},
                   {count("locks")},
                   {trouble.empty() ? "ok" : trouble,
                    trouble.empty() ? text::Tone::Good : text::Tone::Bad}});
    }
    std::string warnings;
    for (const Json& warning : status.at("warnings"))
        warnings += "warning: " + text::printable(warning.get<std::string>()) + "\n";
    return fmt::format("cluster {}, {} shard{}\n",
                       text::printable(status.at("cluster").get<std::string>()), shards,
                       shards == 1 ? "" : "s") +
           table.text(text::paint_for(STDOUT_FILENO)) + warnings;
}

}  // namespace

Exit show_status(const Options& options) {
    Service service(access_in(options));
    const Json first = service.get("/cluster", "groups");
    Json members = survey(service, first);
    mark_stragglers(service, first.at("cluster"), members);
    const std::uint64_t shards = first.at("groups").size();
    const std::int64_t spare = spare_voters(members, shards);
    const bool healthy = !members.empty() && std::ranges::all_of(members, [&](const Json& m) {
        return trouble_of(m, shards).empty();
    });
    const Json status = {{"cluster", first.at("cluster")},
                         {"shards", first.at("shards")},
                         {"healthy", healthy},
                         {"spareVoters", spare},
                         {"warnings", warnings_for(members, spare)},
                         {"members", members}};
    print(options.json ? json_text(status, 2) + "\n" : status_text(status));
    if (members.empty()) note("this server has joined, but has not heard from a leader yet");
    return healthy ? Exit::Done : Exit::Refused;
}

}  // namespace lockstep::ctl
