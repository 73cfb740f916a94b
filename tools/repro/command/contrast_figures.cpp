#include "tools/repro/command/contrast_figures.hpp"

#include "core/base/assert.hpp"
#include "harness/result/effects.hpp"
#include "harness/services.hpp"
#include "sim/envelope.hpp"
#include "support/text/lists.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <array>
#include <variant>

namespace lockstep::repro::command {
namespace {

using harness::Effect;
using harness::Outcome;
using text::grouped;

std::string rate_text(std::uint64_t count, Duration unit, Duration measured) {
    const auto ms = [](Duration span) { return static_cast<std::uint64_t>(span.ns / million); };
    return ms(measured) == 0 ? "-" : grouped((count * ms(unit) + ms(measured) / 2) / ms(measured));
}

std::string span_or_none(Duration span) {
    constexpr Duration tenth = milliseconds(100);
    if (span == Duration{}) return "none";
    return text::span_text(span < seconds(1) ? span : tenth * ((span + tenth / 2).ns / tenth.ns));
}

std::string longest_takeover(const Outcome& outcome) {
    if (outcome.effects[Effect::HolderCrashes] > outcome.takeovers.size()) return "to the end";
    return span_or_none(outcome.takeovers.empty() ? Duration{}
                                                  : std::ranges::max(outcome.takeovers));
}

struct ContrastColumn {
    std::string_view name;
    std::string_view heading;
    std::string (*text)(const Outcome&, const ContrastCounts&);
};

constexpr std::array contrast_columns{
    ContrastColumn{"takeover", "takeover",
                   [](const Outcome& o, const ContrastCounts&) { return longest_takeover(o); }},
    ContrastColumn{"losses", "holders interrupted",
                   [](const Outcome& o, const ContrastCounts&) {
                       return grouped(o.effects[Effect::LeasesLost]);
                   }},
    ContrastColumn{"renewals", "renewals a minute",
                   [](const Outcome& o, const ContrastCounts&) {
                       return rate_text(o.effects[Effect::Renewals], seconds(60),
                                        o.figures.measured);
                   }},
    ContrastColumn{"woken", "woken by a release",
                   [](const Outcome&, const ContrastCounts& c) { return grouped(c.most_woken); }},
    ContrastColumn{"throughput", "grants a second",
                   [](const Outcome&, const ContrastCounts& c) {
                       return rate_text(c.fault_free_grants, seconds(1), c.fault_free);
                   }},
    ContrastColumn{"downtime", "downtime",
                   [](const Outcome& o, const ContrastCounts&) {
                       return o.downtime ? span_or_none(o.downtime->length) : "-";
                   }},
    ContrastColumn{"load", "acquires a second",
                   [](const Outcome& o, const ContrastCounts& c) {
                       return rate_text(c.acquires, seconds(1), o.figures.measured);
                   }},
    ContrastColumn{"latency", "slowest grant",
                   [](const Outcome& o, const ContrastCounts&) {
                       return span_or_none(o.figures.acquires.percentile(100).value_or(Duration{}));
                   }},
    ContrastColumn{"median", "median wait for a grant",
                   [](const Outcome& o, const ContrastCounts&) {
                       return span_or_none(o.figures.acquires.percentile(50).value_or(Duration{}));
                   }},
    ContrastColumn{"jobs", "jobs run",
                   [](const Outcome&, const ContrastCounts& c) { return grouped(c.calls); }},
};

const ContrastColumn& contrast_column(std::string_view name) {
    const auto* column = std::ranges::find(contrast_columns, name, &ContrastColumn::name);
    LOCKSTEP_ASSERT(column != contrast_columns.end(), "figure={}", name);
    return *column;
}

}  // namespace

ContrastMeter::ContrastMeter(const scenario::Resolved& settings)
    : notice_kind_(harness::message_kind(*harness::find_service(settings.service), "kv-notice")) {}

void ContrastMeter::on_grant(const world::Stamp& stamp) {
    // A service with a queue of its own sends no notice, but tells the next waiter of its grant.
    if (woken_) counts_.most_woken = std::max<std::uint64_t>(counts_.most_woken, 1);
    if (has_faults_) return;
    if (!first_grant_) first_grant_ = stamp.at;
    ++counts_.fault_free_grants;
    counts_.fault_free = stamp.at - *first_grant_;
}

void ContrastMeter::on_event(const world::Stamp& stamp, const events::Event& event) {
    if (is_over_) return;
    if (std::holds_alternative<events::GrantTold>(event)) on_grant(stamp);
    if (std::holds_alternative<events::ReleaseCalled>(event)) woken_ = 0;
    if (const auto* call = std::get_if<events::CallAccepted>(&event);
        call != nullptr && call->first)
        ++counts_.calls;
    if (std::holds_alternative<events::AcquireCalled>(event)) {
        ++counts_.acquires;
        woken_.reset();
    }
}

void ContrastMeter::on_world_event(const world::Stamp& /*stamp*/, const sim::WorldEvent& event) {
    if (std::holds_alternative<sim::Stopping>(event)) is_over_ = true;
    if (std::holds_alternative<sim::FaultStarted>(event)) has_faults_ = true;
}

void ContrastMeter::on_message(sim::SimTime /*at*/, const sim::Envelope& message,
                               sim::SimTime /*arrives*/, const char* /*dropped*/) {
    if (is_over_ || !woken_ || notice_kind_ == 0 || message.payload.kind() != notice_kind_) return;
    counts_.most_woken = std::max(counts_.most_woken, ++*woken_);
}

std::vector<std::string> contrast_figure_names() {
    return mapped(contrast_columns, [](const auto& one) { return std::string(one.name); });
}

std::string_view contrast_figure_heading(std::string_view name) {
    return contrast_column(name).heading;
}

std::string contrast_figure(std::string_view name, const Outcome& outcome,
                            const ContrastCounts& counts) {
    return contrast_column(name).text(outcome, counts);
}

}  // namespace lockstep::repro::command
