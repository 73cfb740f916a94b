#pragma once

#include "properties/facts/transfers.hpp"
#include "properties/suite.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/world/recorder.hpp"

#include <memory>
#include <vector>

namespace lockstep::harness {

/// Judges each Raft group of a run by itself. All groups see what happens to processes and links.
/// Events of resources concern no group, and go to the first.
class GroupProperties final : public world::Observer {
public:
    /// `setup` describes the whole run. Each group gets a page of the ledger, on these terms.
    GroupProperties(const properties::Setup& setup, const scenario::Resolved& settings,
                    properties::Ledger& ledger, properties::PageTerms terms = {});

    void on_event(const world::Stamp& s, const events::Event& event) override {
        if (transfers_) return on_event_with_transfers(s, event);
        suites_[group_of(s)].on({s.at, s.process, s.ordinal}, event);
    }
    void on_world_event(const world::Stamp& s, const sim::WorldEvent& event) override {
        if (transfers_) transfers_->on(event);
        for (properties::Suite& suite : suites_) suite.on({s.at, s.process, s.ordinal}, event);
    }
    void on_testimony(const world::Stamp& s, const properties::Testimony& testimony) override {
        for (properties::Suite& suite : suites_) suite.on({s.at, s.process, s.ordinal}, testimony);
    }
    void finish(sim::SimTime end);
    /// See Suite::close.
    void close();
    const properties::Hindrances& hindrances() const { return suites_.front().hindrances(); }

private:
    static std::uint32_t group_of(const world::Stamp& s) {
        return s.group == world::no_group ? 0 : s.group;
    }
    /// Few runs need this. If it were inlined, on_event() would be slower in all runs.
    [[gnu::noinline]] void on_event_with_transfers(const world::Stamp& s,
                                                   const events::Event& event) {
        const properties::Stamp stamp{s.at, s.process, s.ordinal};
        transfers_->on(stamp, group_of(s), event);
        suites_[group_of(s)].on(stamp, event);
    }

    std::unique_ptr<properties::Transfers> transfers_;
    std::unique_ptr<properties::Setup::IdleAllowance> idle_allowance_;
    std::vector<properties::Suite> suites_;  ///< by group
};

}  // namespace lockstep::harness
