#include "tools/adversary/recovery_trial.hpp"

#include "tools/adversary/raft_checker.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace lockstep::adversary::kinds {
const Promise damage_unnoticed{
    Raft7, "damage-unnoticed", harms::forgets,
    "a recovery that takes damage to synced data for a torn write, or overlooks it"};
const Promise foreign_log_used{Raft7, "foreign-log-used", harms::forgets,
                               "a recovery that does not check whose log file it reads"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {
namespace {

/// A command or state of at least `size` bytes. It ends with a forged record which claims that the
/// whole file is durable, as a hostile lock name could. LogDisk notices if recovery believes that.
Blob with_forged_record(std::size_t size) {
    Writer out;
    out.raw(std::vector(size, std::byte{'x'}));
    raft::wal::encode_append({}, out, UINT64_MAX);
    return Blob::copy_of(out.bytes());
}

class RecoveryTrial {
public:
    RecoveryTrial(Stage& stage, LogDisk& disk, const StartsWith& starts_with)
        : stage_(stage),
          disk_(disk),
          starts_with_(starts_with),
          prng_(hash_words(stage.settings.seed, hash_name("adversary/recovery"))) {}

    void run() {
        damage(0, disk_.witnessed_bytes());
        offer_to_stranger();
        restart();
        append(1, 1);
        if (prng_.below(4) == 0) write_snapshot();
        // Only the last record says that the burst was synced, however long the burst is.
        const std::size_t before = disk_.content().size();
        const std::size_t bytes = draw_size();
        const std::size_t records = std::max<std::size_t>(bytes >> (7 + prng_.below(16)), 1);
        append(records, bytes / records);
        damage(0, disk_.witnessed_bytes());
        append(1, 1);
        damage(before, disk_.witnessed_bytes());
        restart();
    }

private:
    /// Large files take milliseconds, so one draw in 32 has from 32 KiB to 8 MiB.
    std::size_t draw_size() {
        const std::size_t unit = prng_.below(32) == 0 ? 32'768 : 64;
        const std::size_t least = unit << prng_.below(8);
        return least + prng_.below(least);
    }

    void finish_syncs() {
        while (disk_.open_syncs() > 0) disk_.finish_sync(0);
    }

    void restart() {
        stage_.tell(NoteKind::Restart, disk_.identity().member,
                    "FAULT: is killed, and reads its log file");
        disk_.kill();
        disk_.open({});
        finish_syncs();
        const raft::Stored found = std::move(disk_.opened).value_or(raft::Stored());
        const LogIndex last(found.snapshot.index.value + found.entries.size());
        LOCKSTEP_PROMISE(stage_, kinds::entries_lost, last >= last_,
                         "n{} restarts with a log that ends at entry {}, but had synced entry {}",
                         server(), last.value, last_.value);
        last_ = last;
        hard_ = {found.hard.term.next(), {}};
    }

    raft::Persist next_request() {
        raft::Persist request;
        request.id = requests_ = requests_.next();
        request.has_hard = true;
        request.hard = hard_;
        return request;
    }

    void append(std::size_t records, std::size_t size) {
        const Blob command = with_forged_record(size);
        std::vector<raft::Persist> burst(records);
        for (raft::Persist& request : burst) {
            request = next_request();
            last_ = last_.next();
            request.entries.push_back({last_, hard_.term, command});
        }
        stage_.tell(NoteKind::Detail, disk_.identity().member,
                    "appends {} entries of {} bytes, which end in what looks like a record",
                    records, size);
        disk_.write(burst);
        finish_syncs();
    }

    /// The new file is synced before it gets its name. So no crash can damage or shorten it.
    void write_snapshot() {
        raft::Persist request = next_request();
        request.rewrite = true;
        request.snapshot = {last_, hard_.term, 0, 0, with_forged_record(draw_size())};
        if (prng_.below(2) == 0) request.piece = request.snapshot.state.size();
        for (auto entries = prng_.below(4); entries > 0; --entries) {
            last_ = last_.next();
            request.entries.push_back({last_, hard_.term, with_forged_record(1)});
        }
        disk_.write({&request, 1});
        finish_syncs();
        const std::size_t size = disk_.content().size();
        damage(0, size);
        cut(prng_.below(4) == 0 ? 0 : prng_.below(size));
        // A loss of the last bytes looks most like a torn write.
        const std::size_t tail = std::min(size, std::size_t{32} << prng_.below(4));
        damage(size - tail, size);
        cut(size - 1 - prng_.below(tail));
    }

    void cut(std::size_t left) {
        LOCKSTEP_PROMISE(stage_, kinds::damage_unnoticed,
                         !starts_with_(disk_.identity(), disk_.content().first(left)),
                         "n{} would start if its disk cut a rewritten and synced log file "
                         "from {} to {} bytes",
                         server(), disk_.content().size(), left);
    }

    /// Damages one or two places of a copy, between the offsets `from` and `to`.
    void damage(std::size_t from, std::size_t to) {
        if (from >= to) return;
        std::vector<std::byte> copy(disk_.content().begin(), disk_.content().end());
        for (auto places = 1 + prng_.below(2); places > 0; --places)
            spoil(std::span(copy).subspan(from, to - from));
        const auto first = std::ranges::mismatch(copy, disk_.content()).in1 - copy.begin();
        if (first == std::ssize(copy)) return;
        // A crash may also have left the beginning of one more write.
        if (prng_.below(4) == 0) copy.resize(copy.size() + 1 + prng_.below(64));
        LOCKSTEP_PROMISE(stage_, kinds::damage_unnoticed, !starts_with_(disk_.identity(), copy),
                         "n{} would start if its disk damaged byte {} of the {} bytes of its log "
                         "file, although the rest of the file shows that this byte was synced",
                         server(), first, copy.size());
    }

    /// Flips one bit, or zeroes a range. Prefers the first bytes, because they describe the record.
    void spoil(std::span<std::byte> part) {
        const std::size_t reach = prng_.below(3) == 0 ? 32 : part.size();
        part = part.subspan(prng_.below(std::min(reach, part.size())));
        if (prng_.below(4) == 0)
            std::ranges::fill(part.first(1 + prng_.below(part.size())), std::byte{});
        else
            part.front() ^= std::byte{1} << prng_.below(8);
    }

    void offer_to_stranger() {
        raft::Identity other = disk_.identity();
        const std::uint64_t field = prng_.below(4);
        if (field == 0) other.cluster ^= std::uint64_t{1} << prng_.below(64);
        if (field == 1) other.member = other.member.next();
        if (field == 2) ++other.group;
        if (field == 3) ++other.groups;
        constexpr std::array fields{"cluster", "member id", "group", "number of groups"};
        LOCKSTEP_PROMISE(stage_, kinds::foreign_log_used, !starts_with_(other, disk_.content()),
                         "a server with another {} would start with the log file of n{}",
                         fields.at(field), server());
    }

    std::uint32_t server() const { return disk_.identity().member.value; }

    Stage& stage_;
    LogDisk& disk_;
    const StartsWith& starts_with_;
    Prng prng_;
    PersistId requests_;
    raft::HardState hard_;
    LogIndex last_;  ///< the last entry in the file; zero until the first restart
};

}  // namespace

void try_recovery(Stage& stage, LogDisk& disk, const StartsWith& starts_with) {
    RecoveryTrial(stage, disk, starts_with).run();
}

}  // namespace lockstep::adversary
