#include "extras/real/episodes/shard_reader.hpp"

#include "core/base/format.hpp"
#include "support/input/document.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <charconv>
#include <map>
#include <utility>

namespace lockstep::real {
namespace {

using Json = nlohmann::json;

/// The report of a million seeds has a quarter of this.
constexpr std::size_t largest_report = std::size_t{1} << 29;

void add_shard(Tally& tally, ShardValue json) {
    add_findings(tally.findings, json["failures"]);
    for (const ShardValue count : json["faults"].elements()) {
        harness::FaultCount& sum = tally.faults[count["kind"].text()];
        sum.planned += count["planned"].number();
        sum.started += count["started"].number();
        sum.missed += count["missed"].number();
    }
    for (const ShardValue miss : json["did_not_hit"].elements())
        tally.did_not_hit[miss["text"].text()] += miss["seeds"].number();
    for (std::string& lack : json["lacks"].texts()) tally.lacks.insert(std::move(lack));
    if (tally.server.empty()) tally.server = json["server"].text();
    if (tally.error.empty()) tally.error = json["error"].text();
    tally.processor += json["processor_ns"].span();
    tally.interrupted = tally.interrupted || json["interrupted"].truth() == true;
    tally.out_of_time = tally.out_of_time || json["out_of_time"].truth() == true;
}

Error no_report(const std::string& path) {
    return {
        "found no report of seeds; expected what `lockstep live ... --simulate --seeds N "
        "--shard i/n --json FILE` writes",
        path};
}

/// What all shards of one exploration share.
Json common_part(const Json& shard) {
    Json whole = shard.at("exploration");
    if (const auto checksum = ShardValue(shard)["command_checksum"].number(); checksum != 0)
        whole["command"] = checksum;
    return whole;
}

Result<Json> report_in(const std::string& path) {
    const auto text = input::read_document(path, largest_report);
    if (!text) return text.error();
    if (!input::check_json_nesting(text.value())) return no_report(path);
    return Json::parse(text.value(), nullptr, false);
}

}  // namespace

bool ShardValue::has(const char* key) const {
    return json_->contains(key) && !json_->at(key).is_null();
}

ShardValue ShardValue::operator[](const char* key) const {
    return ShardValue(json_->at(key));
}

std::vector<ShardValue> ShardValue::elements() const {
    const auto& array = json_->get_ref<const Json::array_t&>();
    return {array.begin(), array.end()};
}

std::string ShardValue::text() const {
    return json_->get<std::string>();
}

std::uint64_t ShardValue::number() const {
    // A negative number would turn into a large one.
    return json_->get_ref<const Json::number_unsigned_t&>();
}

Duration ShardValue::span() const {
    constexpr std::uint64_t longest = std::uint64_t{1} << 56;  // so that sums do not overflow
    return {static_cast<std::int64_t>(std::min(number(), longest))};
}

std::optional<bool> ShardValue::truth() const {
    return json_->is_null() ? std::nullopt : std::optional(json_->get<bool>());
}

std::vector<std::string> ShardValue::texts() const {
    std::vector<std::string> all;
    for (const ShardValue one : elements()) all.push_back(one["text"].text());
    return all;
}

RunRow row_in(ShardValue row) {
    RunRow read{row["seed"].number(),   row["result"].text(),   std::nullopt,
                row["repeats"].truth(), row["faults"].number(), row["simulated_ns"].span()};
    if (!row.has("digest")) return read;
    const std::string digest = row["digest"].text();
    std::from_chars(digest.data(), digest.data() + digest.size(), read.digest.emplace(), 16);
    return read;
}

void add_findings(std::vector<Finding>& findings, ShardValue array) {
    for (const ShardValue json : array.elements()) {
        const std::string kind = json["kind"].text();
        const std::string group = json.has("group") ? json["group"].text() : "";
        auto finding = std::ranges::find_if(
            findings, [&](const Finding& one) { return one.kind == kind && one.group == group; });
        if (finding == findings.end()) {
            finding = findings.insert(
                finding,
                {kind, {}, json["expected"].truth() == true, json["seed"].number(), {}, {}});
            finding->played.result.verdict.text = json["text"].text();
            finding->played.repeats = json["repeats"].truth();
            finding->reduction = json["shrunk"].text();
            finding->faults = json["faults"].texts();
            finding->advice = json["advice"].text();
            finding->doubt = json["warning"].text();
            finding->repro = json["repro"].text();
            finding->again = json["again"].text();
            finding->group = group;
            if (json.has("excuse")) finding->excuse = json["excuse"].text();
        }
        for (const ShardValue run : json["seeds"].elements()) finding->runs.push_back(run.number());
    }
}

bool shard_has(const std::string& path, const char* key) {
    const auto json = report_in(path);
    return json && json.value().contains(key);
}

Result<std::uint64_t> merge_shards(const std::vector<std::string>& paths, bool is_partial,
                                   const ShardFormat& format, Tally& tally,
                                   const std::function<void(ShardValue)>& add_own) {
    std::map<std::uint64_t, std::pair<std::string, Json>> shards;
    std::string path;
    try {
        for (const std::string& next : paths) {
            auto json = report_in(path = next);
            if (!json) return json.error();
            const Json& whole = json.value().at("exploration");
            if (json.value().value("format", format.newest) > format.newest)
                return Error{"found a newer format; merge it with the version that wrote it", path};
            format.migrate(json.value());
            if (!shards.empty() &&
                common_part(json.value()) != common_part(shards.begin()->second.second))
                return Error{fmt::format("found another command, build, or number of seeds or "
                                         "parts than in {}; expected parts of one exploration",
                                         shards.begin()->second.first),
                             path};
            const std::uint64_t index = ShardValue(json.value())["shard"].number();
            if (index < 1 || index > ShardValue(whole)["shards"].number()) return no_report(path);
            if (!shards.try_emplace(index, path, std::move(json).value()).second)
                return Error{fmt::format("part {} is given twice; leave one out", index), path};
        }
        const ShardValue first(shards.begin()->second.second);
        const std::uint64_t count = first["exploration"]["shards"].number();
        if (shards.size() < count && !is_partial)
            return Error{fmt::format("found {} of {} parts; name the others, or add --partial",
                                     shards.size(), count),
                         {}};
        tally.command = first["exploration"]["command"].text();
        tally.command_checksum = first["command_checksum"].number();
        tally.build = first["exploration"]["build"].text();
        tally.clients = first["clients"].text();
        for (const auto& [index, shard] : shards) {
            path = shard.first;
            const ShardValue json(shard.second);
            add_shard(tally, json);
            add_own(json);
            if (tally.failed() == 0 && json["failed"].number() > 0) return no_report(path);
        }
        return count - shards.size();
    } catch (const Json::exception&) {
        return no_report(path);
    }
}

Error ended_early(std::size_t rows, std::uint64_t planned) {
    return {fmt::format("found results of {} of {} seeds, because a part has ended early; run it "
                        "again, or add --partial",
                        rows, planned),
            {}};
}

}  // namespace lockstep::real
