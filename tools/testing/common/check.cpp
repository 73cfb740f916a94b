// Decides whether runs have kept the promises that a test asks about.
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "support/text/text.hpp"
#include "tools/testing/common/needs.hpp"
#include "tools/testing/common/search.hpp"
#include "tools/testing/common/test_framework.hpp"

#include <algorithm>
#include <cstdio>
#include <ostream>
#include <stdexcept>
#include <utility>

namespace lockstep {
namespace tools::testing {
namespace {

/// Catch2 would break a long command into lines that cannot be pasted.
void repeat_long_command(const std::string& report) {
    const std::size_t line = report.rfind("\nLOCKSTEP_");
    if (line == std::string::npos || report.size() - line <= report_width) return;
    static std::string last;  // RapidCheck runs its final case several times
    if (std::exchange(last, report.substr(line)) != report.substr(line))
        fmt::print(stderr, "{}", last);
}

}  // namespace

Rules rules_behind(const std::vector<std::string>& names) {
    Rules rules = only(Rule::Own) | only(Rule::Deadlock);
    for (const std::string& name : names) {
        if (name == mutual_exclusion || name == "FENCE-1") rules |= only(Rule::Exclusion);
        if (name == no_lost_update || name == "FENCE-2") rules |= only(Rule::Update);
        if (name == no_violation) rules = all_rules;
    }
    return rules;
}

CheckResult saying(CheckResult::Kind kind, const std::string& text) {
    return {kind, [lines = text::wrapped(text, 0, report_width)] { return lines; }};
}

CheckResult held(const Plan& plan, const Evidence& evidence, std::vector<std::string> names,
                 const std::string& how) {
    for (const StatedPromise& stated : plan.promises)
        if (!std::ranges::contains(names, stated.name)) names.push_back(stated.name);
    if (std::string open = unchecked_text(unchecked_exclusion(plan, evidence, names));
        !open.empty()) {
        open += how_to_declare_harmless;
        open.insert(0, "NOT EXERCISED: no run has failed, but mutual exclusion is not shown.\n");
        return {CheckResult::Kind::NotExercised, [report = std::move(open)] { return report; }};
    }
    std::string text = "held: " + joined(names) + how;
    std::string limits;
    if (evidence.has(Evidence::EndlessTurn))
        limits += " Some turns never ended, so only their beginning was tested.";
    const bool checks_exclusion = (rules_behind(names) & only(Rule::Exclusion)) != 0;
    if (checks_exclusion && !evidence.claims.empty())
        limits += fmt::format(
            " Late calls were accepted because of a claim: {}. That protects them only if the next "
            "holder looks at it.",
            text::printable(joined(evidence.claims)));
    if (checks_exclusion && plan.has_common_keys)
        limits += " Declared: all holders choose the same idempotency keys.";
    if (checks_exclusion && !plan.harmless.empty())
        limits += fmt::format(" Declared harmless: {}.", text::printable(joined(plan.harmless)));
    if (!limits.empty()) text += (how.empty() ? "." : "") + limits;
    text = text::wrapped(text, 0, report_width);
    if (std::string unchecked = unchecked_text(unchecked_updates(evidence, names));
        !unchecked.empty()) {
        unchecked.pop_back();
        show_despite_pass(unchecked);
        text += "\n" + unchecked;
    }
    return {CheckResult::Kind::Held, [report = std::move(text)] { return report; }};
}

Search::Risks Search::risks() const {
    throw std::logic_error(
        "only the runs of explore() and run() count late writes and grants at risk");
}

std::string why_no_repeat() {
    return "does not repeat: its second run differs from its first. Look for a static variable or "
           "a capture by reference that a worker changes, and for real clocks, random numbers or "
           "threads. Use me.shared<T>(), me.now() and me.random() instead";
}

}  // namespace tools::testing

Runs::Runs(std::shared_ptr<tools::testing::Search> search) : search_(std::move(search)) {}

CheckResult Runs::check(const Promise& promise) const {
    return search_->check(promise.names_);
}

std::string Runs::report_with_repro(const Promise& promise) const {
    std::string report = search_->report_with_repro(promise.names_);
    tools::testing::repeat_long_command(report);
    return report;
}

bool Runs::had_late_write() const {
    return search_->risks().late_write;
}

bool Runs::had_grant_at_risk() const {
    return search_->risks().grant_at_risk;
}

std::ostream& operator<<(std::ostream& out, const Runs& runs) {
    return out << runs.search_->summary();
}

CheckResult::CheckResult(Kind kind, std::function<std::string()> tell, bool is_in_doubt)
    : kind_(kind), is_in_doubt_(is_in_doubt), tell_(std::move(tell)) {}

std::string CheckResult::text() const {
    return tell_();
}

std::ostream& operator<<(std::ostream& out, const CheckResult& result) {
    return out << result.text();
}

Promise::Promise(std::string_view name) : names_{std::string(name)} {}
MutualExclusion::MutualExclusion() : Promise(tools::testing::mutual_exclusion) {}
NoLostGrant::NoLostGrant() : Promise(tools::testing::no_lost_grant) {}
NoLostUpdate::NoLostUpdate() : Promise(tools::testing::no_lost_update) {}
NoViolation::NoViolation() : Promise(tools::testing::no_violation) {}

Promise operator&&(Promise first, const Promise& second) {
    first.names_.append_range(second.names_);
    return first;
}

bool Promise::match(const Runs& runs) const {
    matched_ = std::make_shared<CheckResult>(runs.check(*this));
    if (!*matched_) return false;
    // Without a connection, as when Catch2 was included after Lockstep, nobody has shown the list.
    const std::string report = tools::testing::has_framework() ? "" : matched_->text();
    if (const std::size_t list = report.find(tools::testing::not_judged); list != std::string::npos)
        fmt::print(stderr, "{}\n", report.substr(list));
    return true;
}

std::string Promise::toString() const {
    if (!matched_) return joined(names_);
    const std::string report = matched_->text();
    tools::testing::repeat_long_command(report);
    return "\n" + report;
}

}  // namespace lockstep
