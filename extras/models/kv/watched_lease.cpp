#include "extras/models/kv/watched_lease.hpp"

#include "core/base/assert.hpp"
#include "extras/models/kv/lock_record.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "sim/fault.hpp"

#include <optional>
#include <utility>

namespace lockstep::kv {

WatchedLease::WatchedLease(sim::Process& process, world::Reporter& reporter, Client& store,
                           LockId lock)
    : process_(process),
      reporter_(reporter),
      store_(store),
      lock_(lock),
      key_(key_of(lock)),
      since_(process.now()) {}

bool WatchedLease::read(LocalTime until) {
    const std::optional<Result> got = store_.call({{}, {get(key_)}, {}}, until);
    if (got) see(*got);
    return got.has_value();
}

WatchedLease::Written WatchedLease::write(SessionId holder, Duration length, LocalTime until) {
    const std::optional<Result> got = store_.call(writing(holder, length), until);
    if (!got) return Written::Unknown;
    see(*got);
    return got->met ? Written::Yes : Written::No;
}

void WatchedLease::send(SessionId holder, Duration length) {
    store_.send(writing(holder, length));
}

/// The record's value names the session that holds the lock, and the length of its lease. For
/// example, "12 15s" is session 12 with a lease of 15 s. With whole seconds, "@" and the time
/// follow.
Transaction WatchedLease::writing(SessionId holder, Duration length) const {
    if (!holder)
        reporter_.note_as(world::NoteKind::Erased, process_.id(), "sends a release", {lock_});
    if (whole_seconds_) length = seconds(length.ns / seconds(1).ns);
    std::string value = value_of(holder) + " " + sim::to_string(length);
    if (whole_seconds_) value += "@" + std::to_string(process_.wall().ns / seconds(1).ns);
    return {{revision_ == 0 ? absent(key_) : modified_at(key_, revision_)},
            {put(key_, value)},
            {get(key_)}};
}

void WatchedLease::see(const Result& result) {
    if (result.items.empty()) return;  // nobody has written the record yet
    const Record& record = result.items.front().record;
    if (record.modified == revision_) return;
    revision_ = record.modified;
    if (whole_seconds_ && std::exchange(value_, record.value) == record.value) return;
    since_ = process_.now();
    const std::size_t space = record.value.find(' ');
    holder_ = SessionId(std::stoull(record.value.substr(0, space)));
    const std::string rest = record.value.substr(space + 1);
    const auto parsed = scenario::parse(rest.substr(0, rest.find('@')), length_);
    LOCKSTEP_ASSERT(parsed.has_value(), "{} = {}", key_, record.value);
}

}  // namespace lockstep::kv
