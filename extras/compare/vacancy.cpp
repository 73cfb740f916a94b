#include "extras/compare/vacancy.hpp"

#include <algorithm>

namespace lockstep::compare {

void Vacancy::on_event(const world::Stamp& stamp, const events::Event& event) {
    state_.on(in_group(stamp), event);
}

void Vacancy::on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) {
    state_.on(in_group(stamp), event);
    if (const auto* link = std::get_if<sim::LinkTroubled>(&event))
        cut_[{stamp.process, link->peer}] = link->on && link->cut;
    const bool begins =
        std::holds_alternative<sim::Healed>(event) && !std::exchange(counting_, true);
    for (auto& [id, lock] : locks_) {
        if (begins && lock.vacant_since) lock.vacant_since = stamp.at;
        update(lock, stamp.at);
    }
}

Duration Vacancy::longest(sim::SimTime end) const {
    Duration longest = longest_;
    for (const auto& [id, lock] : locks_)
        if (lock.vacant_since && counting_) longest = std::max(longest, end - *lock.vacant_since);
    return longest;
}

void Vacancy::on_wait(const properties::Stamp& stamp, const RunState::Wait& wait) {
    Lock& lock = locks_[wait.call.lock];
    lock.waiting.push_back(wait.client);
    update(lock, stamp.at);
}

void Vacancy::on_wait_end(const properties::Stamp& stamp, const RunState::Wait& wait,
                          std::optional<events::AcquireOutcome> /*outcome*/) {
    Lock& lock = locks_[wait.call.lock];
    lock.waiting.erase(std::ranges::find(lock.waiting, wait.client));
    update(lock, stamp.at);
}

void Vacancy::on_hold(const properties::Stamp& stamp, const RunState::Hold& hold) {
    on_suspension(stamp, hold);
}

void Vacancy::on_suspension(const properties::Stamp& stamp, const RunState::Hold& hold) {
    Lock& lock = locks_[hold.lock];
    lock.holding = hold.suspended ? lock.holding - 1 : lock.holding + 1;
    update(lock, stamp.at);
}

void Vacancy::on_hold_end(const properties::Stamp& stamp, const RunState::Hold& hold,
                          RunState::Side side) {
    if (side != RunState::Side::Client || !hold.told || hold.suspended) return;
    Lock& lock = locks_[hold.lock];
    --lock.holding;
    update(lock, stamp.at);
}

bool Vacancy::can_be_served(sim::ProcessId client) const {
    if (state_.stalls().stalled(client)) return false;
    const auto is_cut = [&](sim::ProcessId from, sim::ProcessId to) {
        const bool* cut = cut_.find({from, to});
        return cut != nullptr && *cut;
    };
    for (std::uint32_t server = 1; server <= servers_; ++server)
        if (!is_cut(client, sim::ProcessId(server)) && !is_cut(sim::ProcessId(server), client))
            return true;
    return false;
}

void Vacancy::update(Lock& lock, sim::SimTime now) {
    const bool vacant = lock.holding == 0 && std::ranges::any_of(lock.waiting, [this](auto client) {
                            return can_be_served(client);
                        });
    if (vacant == lock.vacant_since.has_value()) return;
    if (!vacant && counting_) longest_ = std::max(longest_, now - *lock.vacant_since);
    lock.vacant_since = vacant ? std::optional(now) : std::nullopt;
}

}  // namespace lockstep::compare
