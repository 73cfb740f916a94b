#include "tools/gate/change.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/verdict/result_lines.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

namespace lockstep::gate {
namespace {

std::string list_of(std::vector<std::string> items, const char* separator, bool is_whole) {
    constexpr std::size_t most_named = 6;
    if (const std::size_t all = items.size(); !is_whole && all > most_named + 1) {
        items.resize(most_named);
        items.push_back(fmt::format("and {} more, which --verbose lists", all - most_named));
    }
    return joined(items, separator);
}

constexpr const char* old_decisions = "the decisions of old clients";
constexpr const char* old_connections =
    "the old version's connections, apart from greetings and addresses";
constexpr const char* owners = "the owners of grants";
constexpr const char* old_restores = "restores by the old version";
constexpr const char* native_protocol = "the protocol of the service raft";

/// The first row that begins a file's path counts. A row without a part is not left out.
constexpr std::pair<std::string_view, const char*> parts_of_files[] = {
    {"core/holder/http.", nullptr},
    {"core/holder/", old_decisions},
    {"core/node/links.", old_connections},
    {"core/node/send_queue.", old_connections},
    {"core/node/ownership.", owners},
    {"core/node/backup.", old_restores},
    {"core/client/", native_protocol},
    {"core/resource/", native_protocol},
    {"core/wire/codec.", native_protocol},
    {"core/wire/roster.", native_protocol},
    {"serve/", "the real server and clients"},
};

void add_upgrades(const Upgrades& upgrades, std::vector<harness::ResultLine>& lines) {
    if (upgrades.has_same_core) {
        lines.push_back(
            {"upgrades",
             fmt::format("not exercised: core/ is the same as in commit {}, so there is no second "
                         "version. {} had rolling restarts",
                         upgrades.base, text::counted(upgrades.runs, "run"))});
        for (const std::string& gap : upgrades.gaps)
            lines.push_back({"upgrades", gap, text::Tone::Warn});
        return;
    }
    if (upgrades.runs == 0) {
        lines.push_back(
            {"upgrades", "not exercised: no run had servers of both versions", text::Tone::Warn});
        return;
    }
    lines.push_back(
        {"upgrades",
         fmt::format("{} with servers of both versions: {} upgraded, {} rolled back, {} left "
                     "mixed. The old version is commit {}",
                     text::counted(upgrades.with_both(), "run"), text::grouped(upgrades.upgraded),
                     text::grouped(upgrades.rolled_back), text::grouped(upgrades.left_mixed),
                     upgrades.base)});
    lines.push_back({"upgrades", "left out: " + joined(left_out_of_upgrades(), "; ")});
    for (const std::string& gap : upgrades.gaps)
        lines.push_back({"upgrades", gap, text::Tone::Warn});
}

void add_changed(const ChangedCode& code, bool is_whole, std::vector<harness::ResultLine>& lines) {
    std::vector<std::string> places;
    std::uint64_t unrun = 0;
    for (const UnrunLines& one : code.never_ran) {
        places.push_back(place_of(one));
        unrun += one.statements;
    }
    const std::string all = text::counted(code.statements, "statement") + " in core/";
    if (code.statements == 0)
        lines.push_back({"changed", "no statement of core/ that can be measured"});
    else if (code.not_reached > 0)
        lines.push_back(
            {"changed", fmt::format("{}; the gate stopped early, before {} of them had run", all,
                                    code.not_reached)});
    else if (unrun == 0)
        lines.push_back(
            {"changed", all + "; each ran at least once, which does not mean that it is tested"});
    else
        lines.push_back(
            {"changed",
             fmt::format("{}; {} never ran: {}", all, unrun, list_of(places, ", ", is_whole)),
             text::Tone::Warn});
    if (!code.not_measured.empty())
        lines.push_back({"changed", "not measured: " + list_of(code.not_measured, "; ", is_whole)});
}

void add_compared(const Comparison& compared, std::vector<harness::ResultLine>& lines) {
    for (const Shift& shift : compared.shifts) {
        const auto text = [&shift](std::int64_t mean) {
            return shift.is_time ? text::span_text(Duration{mean})
                                 : text::grouped(static_cast<std::uint64_t>(mean));
        };
        lines.push_back({"compared",
                         fmt::format("{} {} -> {} (mean per run of {})", shift.figure,
                                     text(shift.before), text(shift.after), shift.scenario),
                         text::Tone::Warn});
    }
    const std::string runs = fmt::format("{} of {}", text::counted(compared.pairs, "run"),
                                         text::counted(compared.scenarios.size(), "scenario"));
    if (compared.pairs > 0 && compared.differing == 0)
        lines.push_back({"compared", "no run differs from the baseline's, in " + runs});
    else if (compared.pairs > 0)
        lines.push_back(
            {"compared",
             fmt::format("{} of {} differ from the baseline's{}", text::grouped(compared.differing),
                         runs, compared.shifts.empty() ? "; no figure has shifted clearly" : "")});
    for (const std::string& what : compared.not_compared)
        lines.push_back({"compared", "not compared: " + what});
}

}  // namespace

std::vector<std::string> left_out_of_upgrades() {
    return {old_decisions,
            old_connections,
            owners,
            old_restores,
            native_protocol,
            "all of serve/",
            "the adversary",
            "the limit of requests in a session",
            "audits inside old servers and of log files"};
}

std::vector<std::string> files_left_out(const std::vector<std::string>& files) {
    std::map<std::string_view, std::vector<std::string>> by_part;
    for (const std::string& file : files) {
        const auto* row = std::ranges::find_if(
            parts_of_files, [&](const auto& one) { return file.starts_with(one.first); });
        if (row != std::end(parts_of_files) && row->second != nullptr)
            by_part[row->second].push_back(file);
    }
    std::vector<std::string> named;
    named.reserve(by_part.size());
    constexpr std::size_t shown = 5;
    for (auto& [part, its_files] : by_part) {
        const std::size_t more = its_files.size() - std::min(its_files.size(), shown);
        its_files.resize(its_files.size() - more);
        named.push_back(fmt::format("{}{} ({})", joined(its_files),
                                    more > 0 ? fmt::format(" and {} more", more) : "", part));
    }
    return named;
}

std::vector<std::string> files_shared_with_old(std::vector<std::string> files,
                                               bool has_old_clients) {
    constexpr std::string_view shared[] = {"core/base/",        "core/holder/",
                                           "core/node/backup.", "core/node/greeting.",
                                           "core/node/links.",  "core/node/send_queue."};
    std::erase_if(files, [&](const std::string& file) {
        return (has_old_clients && file.starts_with("core/holder/http.")) ||
               std::ranges::none_of(shared,
                                    [&](std::string_view one) { return file.starts_with(one); });
    });
    return files;
}

void forget_never_ran(ChangedCode& code) {
    for (const UnrunLines& lines : std::exchange(code.never_ran, {}))
        code.not_reached += lines.statements;
}

std::string place_of(const UnrunLines& lines) {
    return lines.first == lines.last ? fmt::format("{}:{}", lines.file, lines.first)
                                     : fmt::format("{}:{}-{}", lines.file, lines.first, lines.last);
}

std::vector<harness::ResultLine> change_lines(const ChangeReport& change, bool is_whole) {
    std::vector<harness::ResultLine> lines;
    if (change.upgrades) add_upgrades(*change.upgrades, lines);
    if (change.changed) add_changed(*change.changed, is_whole, lines);
    if (change.compared) add_compared(*change.compared, lines);
    return lines;
}

}  // namespace lockstep::gate
