#pragma once

#include "sim/fault.hpp"

namespace lockstep::repro {

/// Returns the fault with another kind. Fields that the new kind does not use get their defaults.
inline sim::Fault as_kind(const sim::Fault& fault, sim::FaultKind kind) {
    sim::Fault changed = fault;
    changed.kind = kind;
    const sim::Fault empty;
    const sim::FaultFields has = sim::fields_of(kind);
    if (!has.peers) changed.peers = empty.peers;
    if (!has.peers) changed.direction = empty.direction;
    if (!has.amount) changed.amount = empty.amount;
    if (!has.period) changed.period = empty.period;
    if (!has.count) changed.count = empty.count;
    return changed;
}

}  // namespace lockstep::repro
