#include "sim/disk.hpp"

#include "core/base/assert.hpp"
#include "core/base/hash.hpp"
#include "sim/purpose.hpp"
#include "sim/world.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::sim {
namespace {

constexpr std::uint64_t sync_luck = purpose("disk/sync");
constexpr std::uint64_t loss_luck = purpose("disk/loss");
constexpr std::uint64_t sector_luck = purpose("disk/sectors");
constexpr std::uint64_t block_luck = purpose("disk/block");
constexpr std::uint64_t eviction_luck = purpose("disk/eviction");
constexpr std::uint64_t sector_size = 512;

std::uint64_t hash_of(std::string_view name) {
    return hash_bytes(std::as_bytes(std::span(name.data(), name.size())));
}

}  // namespace

/// Returns zero if the file does not exist. There are only a few names, so a linear search is
/// fastest.
[[gnu::always_inline]] inline Disk::Inode Disk::named(std::string_view file) const {
    for (const auto& [name, inode] : names_)
        if (name == file) return inode;
    return 0;
}

[[gnu::always_inline]] inline Disk::File& Disk::file_of(Inode number) {
    if (recent_.first != number) [[unlikely]]
        recent_ = {number, &inodes_.at(number)};
    return *recent_.second;
}

const Disk::File* Disk::find(std::string_view file) const {
    const Inode inode = named(file);
    if (inode == 0) return nullptr;
    return inode == recent_.first ? recent_.second : &inodes_.at(inode);
}

std::vector<std::byte> Disk::read(std::string_view file) const {
    const File* found = find(file);
    return found != nullptr ? found->bytes : std::vector<std::byte>();
}

bool Disk::exists(std::string_view file) const {
    return named(file) != 0;
}

std::uint64_t Disk::size(std::string_view file) const {
    const File* found = find(file);
    return found != nullptr ? found->bytes.size() : 0;
}

std::vector<std::string> Disk::files() const {
    std::vector<std::string> names;
    for (const auto& [name, inode] : names_) names.push_back(name);
    return names;
}

std::uint64_t Disk::durable_size(std::string_view file) const {
    const File* found = find(file);
    return found == nullptr ? 0 : durable_size(*found);
}

std::uint64_t Disk::durable_size(const File& file) {
    std::uint64_t least = file.bytes.size();
    for (const Write& write : file.pending)
        least = std::min(least, write.before - write.cut.size());
    return least;
}

Disk::Inode Disk::inode(std::string_view file) {
    const Inode known = named(file);
    return known != 0 ? known : create(file);
}

[[gnu::noinline]] Disk::Inode Disk::create(std::string_view file) {
    const Inode made = next_inode_++;
    names_[std::string(file)] = made;
    inodes_[made].name_hash = hash_of(file);
    add_change({Change::What::Create, std::string(file), {}, made, 0});
    return made;
}

bool Disk::append(std::string_view file, std::span<const std::byte> bytes) {
    if (full_ > 0) return false;
    File& to = file_of(inode(file));
    if (!bytes.empty()) {
        to.pending.push_back({to.bytes.size(), {}, block_size_});
        to.bytes.append_range(bytes);  // when insert() grows the vector, it copies byte by byte
    }
    if (world_.disks_traced()) done_with(DiskOperation::Append);
    return true;
}

bool Disk::overwrite(std::string_view file, std::span<const std::byte> bytes) {
    if (full_ > 0) return false;
    if (File& to = file_of(inode(file)); !to.bytes.empty())
        to.pending.push_back({to.bytes.size(), std::exchange(to.bytes, {})});
    return append(file, bytes);
}

void Disk::install(std::string_view file, std::span<const std::byte> bytes) {
    LOCKSTEP_ASSERT(!exists(file), "installation of {}, which exists", file);
    file_of(inode(file)).bytes.assign(bytes.begin(), bytes.end());
}

void Disk::truncate(std::string_view file, std::uint64_t size) {
    LOCKSTEP_ASSERT(exists(file), "truncation of {}, which does not exist", file);
    File& cut = file_of(inode(file));
    const std::uint64_t before = cut.bytes.size();
    LOCKSTEP_ASSERT(size <= before, "truncation of {} from {} to {}", file, before, size);
    if (size < before) {
        const auto from = cut.bytes.begin() + static_cast<std::ptrdiff_t>(size);
        cut.pending.push_back({before, std::vector<std::byte>(from, cut.bytes.end()),
                               block_size_ > 0 && size % block_size_ > 0 ? block_size_ : 0});
        cut.bytes.erase(from, cut.bytes.end());
    }
    if (world_.disks_traced()) done_with(DiskOperation::Truncate);
}

void Disk::rename(std::string_view from, std::string_view to) {
    LOCKSTEP_ASSERT(exists(from) && from != to, "rename of {} to {}", from, to);
    const Inode moved = named(from);
    const Inode replaced = named(to);
    add_change({Change::What::Rename, std::string(from), std::string(to), moved, replaced});
    names_.erase(std::string(from));
    names_[std::string(to)] = moved;
    if (world_.disks_traced()) done_with(DiskOperation::Rename);
}

void Disk::remove(std::string_view file) {
    const Inode removed = named(file);
    if (removed == 0) return;
    add_change({Change::What::Remove, std::string(file), {}, removed, 0});
    names_.erase(std::string(file));
}

void Disk::add_change(Change change) {
    changes_.push_back(std::move(change));
    names_forsaken_ = false;
}

void Disk::outlive_process(std::string_view file) {
    LOCKSTEP_ASSERT(exists(file), "outlive_process for {}, which does not exist", file);
    file_of(named(file)).outlives = true;
}

void Disk::time_like(std::string_view file, std::string_view model) {
    LOCKSTEP_ASSERT(exists(file) && exists(model), "{} or {} does not exist", file, model);
    const std::uint64_t name_hash = file_of(named(model)).name_hash;
    file_of(named(file)).name_hash = name_hash;
}

// Syncs.

Disk::Syncs& Disk::syncs_of(Inode file) {
    return file == directory ? directory_ : file_of(file).syncs;
}

void Disk::sync(std::string_view file, Done done) {
    const Inode target = inode(file);
    Syncs& syncs = syncs_of(target);
    syncs.waiting.push_back(std::move(done));
    if (!syncs.in_flight) begin_sync(target);
}

void Disk::sync_dir(Done done) {
    directory_.waiting.push_back(std::move(done));
    if (!directory_.in_flight) begin_sync(directory);
}

void Disk::begin_sync(Inode file) {
    Syncs& syncs = syncs_of(file);
    LOCKSTEP_ASSERT(!syncs.in_flight && syncs.told.empty(), "inode {} already has a sync in flight",
                    file);
    std::uint64_t name = 0;
    Duration writing;
    if (file == directory) {
        syncs.covers = first_change_ + changes_.size();
    } else {
        const File& synced = file_of(file);
        syncs.covers = synced.next_write();
        name = synced.name_hash;
        if (model_.per_kib.ns > 0)
            writing = model_.per_kib *
                      static_cast<std::int64_t>(synced.bytes.size() - durable_size(synced)) / 1'024;
    }
    syncs.in_flight = true;
    syncs.due = false;
    syncs.fails = failing_ > 0;
    syncs.lies = lying_ > 0;
    syncs.told.swap(syncs.waiting);
    const SimTime now = world_.now();
    const auto span = static_cast<std::uint64_t>(model_.sync_max.ns - model_.sync_min.ns) + 1;
    const std::uint64_t luck =
        world_.luck(sync_luck, owner_.value, name, static_cast<std::uint64_t>(now.ns));
    const Duration takes =
        model_.sync_min + slower_ + writing +
        Duration{static_cast<std::int64_t>((static_cast<unsigned __int128>(luck) * span) >> 64)};
    syncs.ends = now + takes;
    world_.schedule_io(owner_, takes, name, [this, file] { due(file); });
    if (!watches_.empty()) count_sync();
}

/// If the process was paused, this callback runs later than the sync has completed.
void Disk::due(Inode file) {
    if (stalls_ > 0) {
        syncs_of(file).due = true;
        return;
    }
    complete(file);
}

void Disk::unstall() {
    LOCKSTEP_ASSERT(stalls_ > 0, "unstall of a disk that is not stalled, process {}", owner_.value);
    if (--stalls_ > 0) return;
    std::vector<Inode> late;
    if (directory_.due) late.push_back(directory);
    for (const auto& [number, file] : inodes_)
        if (file.syncs.due) late.push_back(number);
    for (const Inode file : late) {
        Syncs& syncs = syncs_of(file);
        syncs.due = false;
        syncs.ends = world_.now();
        const std::uint64_t order = file == directory ? 0 : file_of(file).name_hash;
        world_.schedule_io(owner_, Duration{}, order, [this, file] { due(file); });
    }
}

void Disk::complete(Inode file) {
    Syncs& syncs = syncs_of(file);
    LOCKSTEP_ASSERT(syncs.in_flight, "inode {} has no sync in flight", file);
    const bool ok = !syncs.fails;
    if (!ok)
        forsake(file);
    else if (syncs.lies)
        lie_about(file, syncs.covers);
    else
        make_durable(file, syncs.covers);
    syncs.in_flight = false;
    LOCKSTEP_ASSERT(telling_.empty(), "inode {} completes within a callback of a sync", file);
    telling_.swap(syncs.told);
    if (!syncs.waiting.empty())
        begin_sync(file);
    else if (file == directory)
        drop_unreachable();
    if (ok && world_.disks_traced())
        done_with(file == directory ? DiskOperation::SyncDir : DiskOperation::Sync);
    // Call these last, because a callback may do anything to this disk.
    for (const Done& done : telling_) done(ok);
    telling_.clear();
}

SimTime Disk::idle_at() const {
    SimTime latest = world_.now();
    if (directory_.in_flight) latest = std::max(latest, directory_.ends);
    for (const auto& [number, file] : inodes_)
        if (file.syncs.in_flight) latest = std::max(latest, file.syncs.ends);
    return latest;
}

void Disk::make_durable(Inode file, std::uint64_t covers) {
    if (file == directory) {
        if (!names_forsaken_) commit_changes(covers);
        return;
    }
    File& synced = file_of(file);
    if (synced.forsaken) return;
    if (synced.first_pending < covers) {
        LOCKSTEP_ASSERT(covers <= synced.next_write(),
                        "inode {}: a sync covers {} writes, but there were only {}", file, covers,
                        synced.next_write());
        const auto count = static_cast<std::ptrdiff_t>(covers - synced.first_pending);
        synced.pending.erase(synced.pending.begin(), synced.pending.begin() + count);
        synced.first_pending = covers;
    }
    if (changes_.empty()) return;
    for (std::size_t i = 0; i < changes_.size(); ++i) {
        if (changes_[i].what != Change::What::Create || changes_[i].file != file) continue;
        commit_changes(first_change_ + i + 1);
        break;
    }
}

void Disk::commit_changes(std::uint64_t covers) {
    while (first_change_ < covers) {
        LOCKSTEP_ASSERT(!changes_.empty(),
                        "a sync covers {} changes of the directory, but there were only {}", covers,
                        first_change_);
        changes_.pop_front();
        ++first_change_;
    }
}

/// Deletes files that have no name and cannot get their name back through a power loss.
void Disk::drop_unreachable() {
    recent_ = {};
    std::erase_if(inodes_, [this](const auto& item) {
        const auto& [number, file] = item;
        if (file.syncs.in_flight) return false;
        for (const auto& [name, inode] : names_)
            if (inode == number) return false;
        for (const Change& change : changes_)
            if (change.file == number || change.replaced == number) return false;
        return true;
    });
}

// Crashes.

void Disk::on_crash(CrashKind how) {
    if (how == CrashKind::Power)
        lose_power();
    else
        lose_forsaken();
    forget_syncs(how);
    drop_unreachable();
}

/// A later power loss may still take writes that a lying sync confirmed, even after several kills.
/// So a kill keeps `lied`.
void Disk::forget_syncs(CrashKind how) {
    const auto forget = [how](Syncs& syncs) {
        const std::uint64_t lied = how == CrashKind::Kill ? syncs.lied : 0;
        syncs = Syncs();
        syncs.lied = lied;
    };
    forget(directory_);
    for (auto& [number, file] : inodes_) forget(file.syncs);
}

void Disk::lose_power() {
    const SimTime now = world_.now();
    Prng luck(world_.luck(loss_luck, owner_.value, 0, static_cast<std::uint64_t>(now.ns)));
    // A sync that was due has completed, even if the process was paused and does not know it yet. A
    // sync that was still in flight has taken effect or not, at random.
    const auto happened = [this, now](const Syncs& syncs, Prng& draw) {
        const bool by_luck = draw.chance(500'000);
        return syncs.in_flight && !syncs.fails && !syncs.lies &&
               ((syncs.ends <= now && stalls_ == 0) || by_luck);
    };
    for (auto& [number, file] : inodes_) {
        const auto luck_of = [&, name = file.name_hash ^ spread(number)](std::uint64_t what) {
            return Prng(world_.luck(what, owner_.value, name, static_cast<std::uint64_t>(now.ns)));
        };
        Prng own = luck_of(loss_luck);
        if (happened(file.syncs, own)) make_durable(number, file.syncs.covers);
        const std::uint64_t kept = own.below(file.pending.size() + 1);
        const std::uint64_t durable = durable_size(file);
        const Range block = block_in_flight(file);
        const bool lied = file.syncs.lied > file.first_pending;
        if (file.forsaken) {
            lose_writes(file, 0, nullptr);
        } else {
            lose_writes(file, kept, &own);
            Prng sectors = luck_of(sector_luck);
            if (lose_sectors(file, durable, sectors) && lied) took_confirmed_ = true;
        }
        Prng tearing = luck_of(block_luck);
        if (tear_block(file, block, tearing) && lied) took_confirmed_ = true;
    }
    if (happened(directory_, luck)) make_durable(directory, directory_.covers);
    names_forsaken_ = false;
    const auto kept = luck.below(changes_.size() + 1);
    if (first_change_ + kept < directory_.lied) took_confirmed_ = true;
    for (; changes_.size() > kept; changes_.pop_back()) undo(changes_.back(), names_);
    first_change_ += changes_.size();
    changes_.clear();
}

void Disk::lose_forsaken() {
    for (auto& [number, file] : inodes_) {
        if (!file.forsaken) continue;
        Prng luck(world_.luck(eviction_luck, owner_.value, file.name_hash,
                              static_cast<std::uint64_t>(world_.now().ns)));
        if (file.outlives && luck.chance(750'000)) continue;
        lose_writes(file, 0, nullptr);
        file.syncs.lied = 0;
    }
}

/// Undoes all writes that are not durable, except the first `kept`.
void Disk::lose_writes(File& file, std::uint64_t kept, Prng* tearing) {
    if (file.first_pending + kept < file.syncs.lied) took_confirmed_ = true;
    std::vector<std::byte> torn;
    while (file.pending.size() > kept) {
        Write& write = file.pending.back();
        if (write.cut.empty()) {
            const auto from = file.bytes.begin() + static_cast<std::ptrdiff_t>(write.before);
            torn.assign(from, file.bytes.end());
            file.bytes.erase(from, file.bytes.end());
        } else {
            torn.clear();
            file.bytes.append_range(write.cut);
        }
        file.pending.pop_back();
    }
    // The write that was undone last is the first lost write. Part of it may remain.
    if (!torn.empty() && tearing != nullptr) tear(file, torn, *tearing);
    file.first_pending += file.pending.size();
    file.pending.clear();
    file.forsaken = false;
}

/// Puts back a part of a lost write.
void Disk::tear(File& file, std::span<const std::byte> lost, Prng& luck) {
    enum : std::uint64_t { Gone, Short, Zeros, Garbage, Ways };
    const std::uint64_t way = luck.below(Ways);
    if (way == Gone) return;
    const auto length = luck.below(lost.size());
    file.bytes.insert(file.bytes.end(), lost.begin(),
                      lost.begin() + static_cast<std::ptrdiff_t>(length));
    if (way == Short) return;
    for (auto i = length; i < lost.size(); ++i)
        file.bytes.push_back(way == Zeros ? std::byte{0} : static_cast<std::byte>(luck.below(256)));
}

/// The first block that a write which is not durable may tear. Later blocks have no durable bytes.
Disk::Range Disk::block_in_flight(const File& file) {
    Range first;
    std::uint64_t number = file.first_pending;
    for (const Write& write : file.pending) {
        // A write that a lying sync has confirmed waits in a cache, and is lost without a trace.
        if (number++ < file.syncs.lied || write.block_size == 0) continue;
        const std::uint64_t place = write.before - write.cut.size();
        const std::uint64_t from = place - place % write.block_size;
        if (first.to == 0 || from < first.from) first = {from, from + write.block_size};
    }
    return first;
}

/// Returns true if it has destroyed the block.
bool Disk::tear_block(File& file, Range block, Prng& luck) {
    enum : std::uint64_t { Zeros, Garbage, Ways = 4 };
    const std::uint64_t to = std::min<std::uint64_t>(block.to, file.bytes.size());
    const std::uint64_t way = luck.below(Ways);
    if (block.from >= to || way > Garbage) return false;
    for (std::uint64_t i = block.from; i < to; ++i)
        file.bytes[i] = way == Zeros ? std::byte{0} : static_cast<std::byte>(luck.below(256));
    return true;
}

/// Replaces some sectors that were not durable by zeros, as if they had never been written. Keeps
/// the last sector. Returns true if a sector was lost.
bool Disk::lose_sectors(File& file, std::uint64_t durable, Prng& luck) {
    const std::uint64_t size = file.bytes.size();
    if (size <= durable || luck.chance(500'000)) return false;
    bool lost = false;
    for (std::uint64_t sector = durable / sector_size; (sector + 1) * sector_size < size;
         ++sector) {
        if (!luck.chance(250'000)) continue;
        const auto from = static_cast<std::ptrdiff_t>(std::max(durable, sector * sector_size));
        const auto to = static_cast<std::ptrdiff_t>(std::min(size, (sector + 1) * sector_size));
        std::fill(file.bytes.begin() + from, file.bytes.begin() + to, std::byte{0});
        lost = true;
    }
    return lost;
}

void Disk::undo(const Change& change, Names& names) {
    switch (change.what) {
        case Change::What::Create:
            names.erase(change.name);
            break;
        case Change::What::Remove:
            names[change.name] = change.file;
            break;
        case Change::What::Rename:
            if (change.replaced != 0)
                names[change.to] = change.replaced;
            else
                names.erase(change.to);
            names[change.name] = change.file;
            break;
    }
}

std::optional<std::vector<std::byte>> Disk::durable_content(std::string_view name) const {
    if (failing_ > 0 || directory_.lied > first_change_) return std::nullopt;
    Names names = names_;
    for (auto change = changes_.rbegin(); change != changes_.rend(); ++change) undo(*change, names);
    const Inode* number = names.find(std::string(name));
    if (number == nullptr) return std::vector<std::byte>();
    const File& file = inodes_.at(*number);
    if (file.forsaken || file.syncs.lied > file.first_pending) return std::nullopt;
    std::vector<std::byte> bytes = file.bytes;
    for (auto write = file.pending.rbegin(); write != file.pending.rend(); ++write) {
        if (write->cut.empty())
            bytes.resize(write->before);
        else
            bytes.append_range(write->cut);
    }
    const Range block = block_in_flight(file);
    for (std::uint64_t i = block.from; i < std::min<std::uint64_t>(block.to, bytes.size()); ++i)
        bytes[i] = std::byte{0};
    return bytes;
}

}  // namespace lockstep::sim
