#pragma once

#include "harness/result/outcome.hpp"
#include "properties/progress/stall_check.hpp"
#include "properties/progress/survival_check.hpp"
#include "properties/progress/work_gaps.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/world/service.hpp"

/// Tells the checkers of work what a scenario demands, and notes why they could not have failed.
/// The settings must outlive each checker.
namespace lockstep::harness {

/// True if workload.wait_max may be over before even a free lock is granted.
bool gives_up_too_soon(const scenario::Resolved& settings);

properties::StallCheck make_stall_check(const scenario::Resolved& settings);

properties::WorkGaps make_work_gaps(const scenario::Resolved& settings);
/// Adds the violation of workload.work_within, or else the reason why the run could not have shown
/// one. The outcome must have its effects already.
void check_work_gaps(const properties::WorkGaps& gaps, const scenario::Resolved& settings,
                     properties::Ledger& ledger, Outcome& outcome);

class SurvivalObserver final : public world::Observer {
public:
    SurvivalObserver(const scenario::Resolved& settings, const world::Service& service,
                     properties::Ledger& ledger);

    bool applies() const { return check_.applies(); }

    void on_event(const world::Stamp& stamp, const events::Event& event) override {
        check_.worker_ids.hear(stamp.worker, stamp.group, event);
        check_.on(in_group(stamp), event);
    }
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override {
        check_.on(in_group(stamp), event);
    }
    bool ignores_kind(std::size_t kind) const override { return world::is_routine(kind); }

    /// Adds the losses. If LIVE-5 holds, adds the reason why it could not have failed, if any.
    void report(const properties::Ledger& ledger, Outcome& outcome) const;

private:
    const scenario::Resolved& settings_;
    properties::SurvivalCheck check_;
};

}  // namespace lockstep::harness
