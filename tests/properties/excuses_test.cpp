#include "properties/facts/excuses.hpp"

#include "properties/facts/decide.hpp"
#include "properties/facts/named_promises.hpp"
#include "properties/facts/property_traits.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::properties::test::excuses {
namespace {

using enum PropertyId;

Stamp second(std::int64_t n) {
    return {sim::SimTime() + seconds(n), {}, static_cast<std::uint64_t>(n)};
}

struct Case {
    PropertyId id;
    const char* kind = "any";
};

/// Records a violation in each of these seconds, and decides.
Report decided(const Case& one, const std::vector<std::int64_t>& seconds,
               std::initializer_list<Excuse> excuses, std::optional<Need> broken_in_tenth = {}) {
    Ledger ledger;
    if (broken_in_tenth) ledger.broken(second(10), *broken_in_tenth);
    LedgerPage& page = ledger.open();
    for (const std::int64_t at : seconds)
        page.violated(one.id, one.kind, second(at), [at] { return std::to_string(at); });
    for (const Excuse& excuse : excuses) ledger.excuse(excuse);
    return decide(ledger).at(static_cast<std::size_t>(one.id));
}

std::string evidence_of(const Report& report) {
    return report.first ? report.first->evidence : "";
}

TEST_CASE("excuses: each row covers a violation, and another one just outside it still fails") {
    using enum ExcuseId;
    const Case slow_release{Lock5, "release-not-applied"};
    const std::vector<std::pair<ExcuseId, std::array<Case, 2>>> inside_and_outside{
        {Restore, {{{Raft4}, {Lock3}}}},
        {TiedElection, {{{Live1}, {Avail3}}}},
        {KnownDifference, {{{Lock1}, {Act1}}}},
        {AlikeTimeouts, {{{Live1}, {Audit1}}}},
        {LateHeartbeats, {{{Live2}, {Live5}}}},
        {ShortConnections, {{{Cost5}, {Time5}}}},
        {NoRoomForNames, {{{Live4}, {Http1}}}},
        {ShortLease, {{slow_release, {Lock5, "orphan-in-queue"}}}},
        {SlowForwarding, {{{Avail1, "release-unanswered"}, {Avail1, "renewal-unanswered"}}}},
        {SlowNotices, {{{Wake2}, {Wake1}}}}};
    constexpr std::ptrdiff_t assumptions = 4;  // see the next test
    CHECK(std::ssize(inside_and_outside) + assumptions ==
          std::ranges::count_if(excuse_rows(), [](const ExcuseRow& row) {
              return row.kind != ExcuseKind::DoesNotApply;
          }));
    for (const auto& [id, cases] : inside_and_outside) {
        INFO(row_of(id).name);
        const Excuse excuse{id, {}, second(10), second(20).at};
        const Report inside = decided(cases[0], {10, 20}, {excuse});
        CHECK(inside.verdict == Verdict::Excused);
        CHECK(evidence_of(inside) == "10");
        CHECK((doubt_about(inside) != nullptr) == (row_of(id).kind == ExcuseKind::TightSettings));
        CHECK(decided(cases[1], {15}, {excuse}).verdict == Verdict::Violated);
        for (const std::vector<std::int64_t>& times :
             {std::vector<std::int64_t>{9, 15}, {15, 21}}) {
            const Report outside = decided(cases[0], times, {excuse});
            CHECK(outside.verdict == Verdict::Violated);
            CHECK(evidence_of(outside) != "15");
        }
    }
}

TEST_CASE("excuses: a broken assumption covers what needs it, from then on") {
    using enum sim::ProcessKind;
    const auto [need, id] = GENERATE(std::pair(Need{Assumption::DiskHonest, Server}, Grant1),
                                     std::pair(Need{Assumption::ClockRate, Server}, Lock3),
                                     std::pair(Need{Assumption::ClockRuns, Client}, Belief1),
                                     std::pair(Need{Assumption::MajorityLives, Server}, Live1));
    const Report inside = decided({id}, {10}, {}, need);
    CHECK(inside.verdict == Verdict::Excused);
    CHECK((inside.first.value_or(Violation()).excuse == excuse_for(need.assumption)));
    CHECK(decided({id}, {10, 9}, {}, need).verdict == Verdict::Violated);
    CHECK(decided({Act1}, {11}, {}, need).verdict == Verdict::Violated);
}

TEST_CASE("excuses: a violation between two spans fails, however many came before it") {
    std::vector<std::int64_t> times(500, 10);
    times.insert(times.end(), {25, 30});
    const Excuse early{ExcuseId::TiedElection, {}, second(10), second(20).at};
    const Excuse late{ExcuseId::TiedElection, {}, second(30), second(40).at};
    CHECK(decided({Avail1}, times, {early, late}).verdict == Verdict::Violated);
    CHECK(decided({Avail1}, times, {{ExcuseId::Restore, {}, second(10)}}).verdict ==
          Verdict::Excused);
}

TEST_CASE("excuses: a doubt outweighs an excused violation") {
    const Excuse tie{ExcuseId::TiedElection, {}, second(10), second(20).at};
    CHECK(doubt_about(decided({Avail1}, {15}, {{ExcuseId::ShortLease}, tie})) == nullptr);
    CHECK(doubt_about(decided({Avail1}, {15, 25}, {{ExcuseId::ShortLease}, tie})) != nullptr);
}

TEST_CASE("excuses: a property that does not apply has a reason in place of a verdict") {
    for (const ExcuseRow& row : excuse_rows()) {
        if (row.kind != ExcuseKind::DoesNotApply) continue;
        const auto all = all_properties();
        const PropertyId id =
            *std::ranges::find_if(all, [&](auto one) { return row.covers(one, ""); });
        const Report report = decided({id}, {1}, {{row.id, id}});
        CHECK((report.not_judged == row.id));
        CHECK(report.verdict == Verdict::NotExercised);
        CHECK_FALSE(report.first);
        CHECK(report.unjudged.size() == 1);
        CHECK(decided({Own1}, {1}, {{row.id, id}}).verdict == Verdict::Violated);
    }
}

TEST_CASE("excuses: only these rows can cover a part of the two promises") {
    std::set<std::string_view> names;
    for (const ExcuseRow& row : excuse_rows()) {
        for (const PromiseId promise : {PromiseId::ExclusionUnderFencing, PromiseId::NoLostGrant})
            for (const PropertyId id : named_promise(promise).parts)
                if (row.covers(id, "")) names.insert(row.name);
        for (const PropertyId id : all_properties())
            if (row.kind == ExcuseKind::TightSettings && row.covers(id, ""))
                CHECK((traits_of(id).concern != Concern::Safety && id != Live5));
    }
    CHECK((names == std::set<std::string_view>{"not-reported", "left-out", "no-lease",
                                               "disk-honest", "clock-rate", "known-difference"}));
}

}  // namespace
}  // namespace lockstep::properties::test::excuses
