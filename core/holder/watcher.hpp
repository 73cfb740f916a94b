#pragma once

#include "core/holder/calls.hpp"
#include "core/holder/failover.hpp"
#include "core/holder/terms.hpp"

#include <string>
#include <utility>

namespace lockstep::holder {

/// Waits until a lock has another holder. It needs no session. Its polls are short, because a
/// server that hangs looks like a holder that stays.
class Watcher final : public Machine {
public:
    explicit Watcher(Terms terms) : failover_(std::move(terms)) {}

    /// `seen` is the last holder's token, or zero for nobody. At `until`, the watch ends with the
    /// same holder, or goes on until a server answers. Call tick() next.
    void watch(std::string lock, FencingToken seen, LocalTime until);
    /// Ends the watch. Its server counts as failed if `overdue`.
    void cancel(bool overdue, LocalTime now, Effects& effects);

    void tick(LocalTime now, Effects& effects) override;
    void on_answer(CallId id, const Answer& answer, LocalTime now, Effects& effects) override;
    LocalTime wake_at() const override { return watching_ ? line_.due() : LocalTime::never(); }

    bool is_watching() const { return watching_; }
    bool has_reached() const { return failover_.has_reached(); }
    /// After the watch: the answer that names the holder, unless there was a setback.
    const Answer& result() const { return result_; }
    Setback setback() const { return setback_; }

private:
    Failover failover_;
    Line line_;
    bool watching_ = false;
    std::string lock_;
    FencingToken seen_;
    LocalTime until_;
    Answer result_;
    Setback setback_ = Setback::None;
};

}  // namespace lockstep::holder
