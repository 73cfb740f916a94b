#include "extras/models/etcd/operator.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::models::etcd_model {

void Operator::begin() {
    if (std::exchange(has_begun_, true)) return;
    if (const Duration at = key_deleted_at.in(scene_.settings); at.ns > 0)
        process_.spawn("operator", [this, at] {
            const Duration last =
                keeps_deleting.in(scene_.settings) ? scene_.settings.faults_for : at;
            for (Duration time = at; time <= last; time += at) delete_key(time);
        });
    if (const Duration at = restored_at.in(scene_.settings); at.ns > 0)
        process_.spawn("operator", [this, at] { restore(at); });
}

void Operator::sleep_until(Duration time) {
    process_.sleep(std::max(time - Duration{process_.true_now().ns}, Duration()));
}

kv::Result Operator::call(kv::Operation operation) {
    return store_.call({{}, {std::move(operation)}, {}}, LocalTime::never()).value_or(kv::Result());
}

void Operator::delete_key(Duration at) {
    sleep_until(at);
    const auto holder = std::ranges::find_if(
        scene_.keys, [](const auto& key) { return lock_in(key.second.record.value) == LockId(1); });
    if (holder == scene_.keys.end()) return;
    scene_.reporter.milestone(process_.id(), "an operator deletes the holder's key");
    scene_.deleters[holder->second.key].insert("an operator");
    call(kv::erase(holder->second.key));
}

/// Unlike a real restore, this one stops no server, and brings no deleted key back.
void Operator::restore(Duration at) {
    constexpr std::uint64_t bump = 1'000'000'000;
    sleep_until(at / 2);
    const std::uint64_t backup = call(kv::get("backup")).revision;
    sleep_until(at);
    scene_.reporter.milestone(process_.id(), "an operator restores etcd from a backup");
    if (bumps_revision.in(scene_.settings)) scene_.compacted = backup + bump;
    scene_.is_being_restored = true;
    call(kv::rewind(backup, bumps_revision.in(scene_.settings) ? backup + bump : backup));
    scene_.is_being_restored = false;
}

}  // namespace lockstep::models::etcd_model
