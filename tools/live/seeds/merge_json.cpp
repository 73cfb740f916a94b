#include "tools/live/seeds/merge_json.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "support/input/document.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <charconv>
#include <map>
#include <utility>

namespace lockstep::adapter {
namespace {

using Json = nlohmann::json;

/// The report of a million seeds has a quarter of this.
constexpr std::size_t largest_report = std::size_t{1} << 29;

std::string text_at(const Json& json, const char* key) {
    return json.at(key).get<std::string>();
}

std::uint64_t number_at(const Json& json, const char* key) {
    // A negative number would turn into a large one.
    return json.at(key).get_ref<const Json::number_unsigned_t&>();
}

Duration span_at(const Json& json, const char* key) {
    constexpr std::uint64_t longest = std::uint64_t{1} << 56;  // so that sums do not overflow
    return {static_cast<std::int64_t>(std::min(number_at(json, key), longest))};
}

std::optional<bool> truth_at(const Json& json, const char* key) {
    return json.at(key).is_null() ? std::nullopt : std::optional(json.at(key).get<bool>());
}

std::vector<std::string> texts_at(const Json& json, const char* key) {
    std::vector<std::string> texts;
    for (const Json& one : json.at(key)) texts.push_back(text_at(one, "text"));
    return texts;
}

/// What all shards have in common.
SeedsReport frame_of(const Json& json) {
    const Json& whole = json.at("exploration");
    SeedsReport report{{}, {}, {number_at(whole, "first_seed"), number_at(whole, "seeds")}};
    report.all_seeds = report.seeds;
    report.command = text_at(whole, "command");
    report.build = text_at(whole, "build");
    report.subject.known = texts_at(whole, "expect");
    report.clients = text_at(json, "clients");
    Setup& setup = report.subject.setup;
    if (!whole.value("has_servers", true)) setup.server = live::server_kind("file");
    setup.is_wrapper = json.contains("wrapper");
    if (json.contains("workers")) {
        report.subject.application =
            verify::Application{.commands = {""}, .copies = number_at(json, "workers")};
        report.sampled = texts_at(json, "sampled");
        report.coverage.is_listed = true;
    } else if (!setup.is_wrapper && !json.contains("adapter"))
        report.subject.own.emplace();
    setup.ttl = span_at(json, "ttl_ns");
    setup.lease = span_at(json, "lease_ns");
    return report;
}

SeedRow row_of(const Json& json) {
    SeedRow row{number_at(json, "seed"),      text_at(json, "result"),   std::nullopt,
                truth_at(json, "repeats"),    number_at(json, "grants"), number_at(json, "faults"),
                span_at(json, "simulated_ns")};
    if (json.contains("fault")) {
        row.runs = number_at(json, "runs");
        row.fault = text_at(json, "fault");
        row.request = text_at(json, "request");
    }
    if (json.at("digest").is_null()) return row;
    const std::string digest = text_at(json, "digest");
    std::from_chars(digest.data(), digest.data() + digest.size(), row.digest.emplace(), 16);
    return row;
}

void add_finding(SeedsReport& report, const Json& json) {
    const std::string kind = text_at(json, "kind");
    auto finding = std::ranges::find(report.findings, kind, &Finding::kind);
    if (finding == report.findings.end()) {
        finding = report.findings.insert(
            finding, {kind, {}, json.at("expected").get<bool>(), number_at(json, "seed"), {}, {}});
        finding->played.result.verdict.text = text_at(json, "text");
        finding->played.repeats = truth_at(json, "repeats");
        finding->reduction = text_at(json, "shrunk");
        finding->faults = texts_at(json, "faults");
        finding->advice = text_at(json, "advice");
        finding->doubt = text_at(json, "warning");
        finding->repro = text_at(json, "repro");
        finding->again = text_at(json, "again");
        finding->is_of_case = report.subject.application.has_value();
    }
    for (const Json& seed : json.at("seeds")) finding->seeds.push_back(seed.get<std::uint64_t>());
}

void add_cases(verify::Coverage& coverage, const Json& shard) {
    if (!shard.contains("cases")) {
        coverage[verify::Part::Groups].tried += shard.at("seeds").size();
        return;
    }
    const Json& json = shard.at("cases");
    for (std::size_t i = 0; i < coverage.parts.size(); ++i) {
        coverage.parts.at(i).tried += number_at(json.at("parts").at(i), "tried");
        coverage.parts.at(i).left += number_at(json.at("parts").at(i), "left");
    }
    coverage.not_judged += number_at(json, "not_judged");
    coverage.is_limited = coverage.is_limited || json.at("limited").get<bool>();
    coverage.is_listed = coverage.is_listed && json.at("listed").get<bool>();
    if (coverage.go_on.empty()) coverage.go_on = text_at(json, "go_on");
}

void add_shard(SeedsReport& report, const Json& json) {
    for (const Json& row : json.at("seeds")) report.rows.push_back(row_of(row));
    for (const Json& finding : json.at("failures")) add_finding(report, finding);
    for (const Json& count : json.at("faults")) {
        harness::FaultCount& sum = report.faults[text_at(count, "kind")];
        sum.planned += number_at(count, "planned");
        sum.started += number_at(count, "started");
        sum.missed += number_at(count, "missed");
    }
    for (const Json& miss : json.at("did_not_hit"))
        report.did_not_hit[text_at(miss, "text")] += number_at(miss, "seeds");
    for (std::string& lack : texts_at(json, "lacks")) report.lacks.insert(std::move(lack));
    for (const auto& [text, key] : {std::pair{&report.server, "server"},
                                    {&report.error, "error"},
                                    {&report.server_limit, "server_limit"}})
        if (text->empty()) *text = text_at(json, key);
    if (report.subject.application) {
        add_cases(report.coverage, json);
        report.other_runs += number_at(json, "other_runs");
        for (std::string& warning : texts_at(json, "warnings"))
            report.warnings.insert(std::move(warning));
        if (report.seeds.count == 0) report.doubt = joined(texts_at(json, "inconclusive"), "; ");
    }
    report.processor += span_at(json, "processor_ns");
    report.interrupted = report.interrupted || json.at("interrupted").get<bool>();
    report.out_of_time = report.out_of_time || json.at("out_of_time").get<bool>();
}

Error no_report(const std::string& path) {
    return {
        "found no report of seeds; expected what `lockstep live ... --simulate --seeds N "
        "--shard i/n --json FILE` writes",
        path};
}

Result<Json> report_in(const std::string& path) {
    const auto text = data::read_document(path, largest_report);
    if (!text) return text.error();
    if (data::check_json_nesting(text.value())) return no_report(path);
    return Json::parse(text.value(), nullptr, false);
}

}  // namespace

Result<SeedsReport> merged_report(const std::vector<std::string>& paths, bool is_partial) {
    std::map<std::uint64_t, std::pair<std::string, Json>> shards;
    std::string path;
    try {
        for (const std::string& next : paths) {
            auto json = report_in(path = next);
            if (!json) return json.error();
            const Json& whole = json.value().at("exploration");
            if (json.value().value("format", format_of_verify_shards) > format_of_verify_shards)
                return Error{"found a newer format; merge it with the version that wrote it", path};
            if (!shards.empty() && whole != shards.begin()->second.second.at("exploration"))
                return Error{fmt::format("found another command, build, or number of seeds or "
                                         "shards than in {}; expected shards of one exploration",
                                         shards.begin()->second.first),
                             path};
            const std::uint64_t index = number_at(json.value(), "shard");
            if (index < 1 || index > number_at(whole, "shards")) return no_report(path);
            if (!shards.try_emplace(index, path, std::move(json).value()).second)
                return Error{fmt::format("shard {} is given twice; leave one out", index), path};
        }
        const Json& first = shards.begin()->second.second;
        const std::uint64_t count = number_at(first.at("exploration"), "shards");
        if (shards.size() < count && !is_partial)
            return Error{fmt::format("found {} of {} shards; name the others, or add --partial",
                                     shards.size(), count),
                         {}};
        SeedsReport report = frame_of(first);
        for (const auto& [index, shard] : shards) {
            path = shard.first;
            add_shard(report, shard.second);
            if (report.failed() == 0 && number_at(shard.second, "failed") > 0)
                return no_report(path);
        }
        if (first.contains("cases")) {
            report.coverage.missing_shards = count - shards.size();
            return report;
        }
        if (report.subject.application && report.rows.size() < report.seeds.count)
            report.coverage[verify::Part::Groups].left = report.seeds.count - report.rows.size();
        if (report.rows.size() < report.seeds.count && !is_partial &&
            !(report.subject.application && report.failed() > 0))
            return Error{fmt::format("found results of {} of {} seeds, because a shard has ended "
                                     "early; run it again, or add --partial",
                                     report.rows.size(), report.seeds.count),
                         {}};
        return report;
    } catch (const Json::exception&) {
        return no_report(path);
    }
}

}  // namespace lockstep::adapter
