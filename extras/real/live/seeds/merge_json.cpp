#include "extras/real/live/seeds/merge_json.hpp"

namespace lockstep::real::live {
namespace {

void add_seeds(SeedsReport& report, ShardValue json) {
    const ShardValue whole = json["exploration"];
    report.all_seeds = report.seeds = {whole["first_seed"].number(), whole["seeds"].number()};
    report.subject.known = whole["expect"].texts();
    Setup& setup = report.subject.setup;
    if (whole["has_servers"].truth() == false) setup.server = server_kind("file");
    setup.is_wrapper = json.has("wrapper");
    if (!setup.is_wrapper && !json.has("adapter")) report.subject.own.emplace();
    setup.ttl = json["ttl_ns"].span();
    if (setup.lease == Duration()) setup.lease = json["lease_ns"].span();
    if (report.server_limit.empty()) report.server_limit = json["server_limit"].text();
    for (const ShardValue row : json["seeds"].elements())
        report.rows.push_back({row_in(row), row["grants"].number()});
}

}  // namespace

Result<SeedsReport> merged_report(const std::vector<std::string>& paths, bool is_partial) {
    SeedsReport report;
    const auto missing = merge_shards(paths, is_partial, format_of_seeds, report,
                                      [&](ShardValue json) { add_seeds(report, json); });
    if (!missing) return missing.error();
    if (report.rows.size() < report.seeds.count && !is_partial)
        return ended_early(report.rows.size(), report.seeds.count);
    return report;
}

}  // namespace lockstep::real::live
