#include "properties/raft/state_machine.hpp"

namespace lockstep::kinds {
const ViolationKind states_differ{Raft5, "states-differ", {.fits_topic = true}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

void StateMachine::compare(const Stamp& stamp, LogIndex index, std::uint64_t hash) {
    State* known = states_.find(index);
    if (!known) {
        if (index <= states_.floor() || states_.push(index, {hash, stamp.process})) return;
        states_.extend(index);
        known = &states_.at(index);
    }
    State& state = *known;
    if (!state.first) {
        state = {hash, stamp.process, Witness(stamp.ordinal)};
        return;
    }
    context_.ledger.checked(PropertyId::Raft5);
    if (state.hash == hash) [[likely]]
        return;
    context_.ledger.violated(kinds::states_differ, stamp, [&] {
        cite(state.witness);
        return fmt::format(
            "server {} and server {} have different states after index {} (hashes {:016x} and "
            "{:016x})",
            context_.name(state.first), context_.name(stamp.process), cite(index), state.hash,
            hash);
    });
}

}  // namespace lockstep::properties
