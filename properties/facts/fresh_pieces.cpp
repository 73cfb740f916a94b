#include "properties/facts/fresh_pieces.hpp"

#include <variant>

namespace lockstep::properties {
namespace {

bool can_spoil_a_snapshot(const sim::WorldEvent& event) {
    if (const auto* hiccup = std::get_if<sim::LinkHiccup>(&event)) return !hiccup->by_load;
    return std::holds_alternative<sim::FaultEnded>(event) ||
           std::holds_alternative<sim::ProcessStarted>(event) ||
           std::holds_alternative<sim::Resumed>(event) ||
           std::holds_alternative<sim::LinkTroubled>(event) ||
           std::holds_alternative<sim::DiskTroubled>(event);
}

}  // namespace

std::uint64_t FreshPieces::on(const Stamp& stamp, std::uint32_t group, const events::Event& event) {
    if (std::holds_alternative<events::BecameLeader>(event)) {
        for (auto& [whose, receiver] : receivers_)
            if (whose.second == group) receiver.most = 0;
    } else if (std::holds_alternative<events::SnapshotInstalled>(event)) {
        receivers_[{stamp.process, group}].most = 0;
    }
    const auto* piece = std::get_if<events::SnapshotPieceTaken>(&event);
    if (piece == nullptr) return 0;
    Receiver& receiver = receivers_[{stamp.process, group}];
    const auto before = std::exchange(receiver.last, *piece);
    if (piece->bytes <= receiver.most) return 0;
    receiver.most = piece->bytes;
    receiver.fresh_at = stamp.at;
    const bool continues = before.index == piece->index && before.bytes < piece->bytes;
    return piece->bytes - (continues ? before.bytes : 0);
}

void FreshPieces::on(const sim::WorldEvent& event) {
    if (!can_spoil_a_snapshot(event)) return;
    for (auto& [whose, receiver] : receivers_) receiver.most = 0;
}

sim::SimTime FreshPieces::last_at(sim::ProcessId server, std::uint32_t group) const {
    const Receiver* receiver = receivers_.find({server, group});
    return receiver != nullptr ? receiver->fresh_at : sim::SimTime();
}

}  // namespace lockstep::properties
