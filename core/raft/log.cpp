#include "core/raft/log.hpp"

#include "core/base/assert.hpp"
#include "core/base/hash.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace lockstep::raft {
namespace {

constexpr std::size_t freed_at_once = 64;  ///< entries

std::uint64_t prefix_hash(std::uint64_t before, const Entry& entry) {
    return hash_words(before, entry.index.value, entry.term.value, entry.command.hash());
}

}  // namespace

Log::Log(Stored stored)
    : stored_(std::move(stored)), last_(base_index().value + stored_.entries.size()) {
    hashes_.reserve(stored_.entries.size());
    std::uint64_t hash = stored_.snapshot.prefix_hash;
    LogIndex index = stored_.snapshot.index;
    Term term = stored_.snapshot.term;
    for (const Entry& entry : stored_.entries) {
        LOCKSTEP_ASSERT(entry.index == index.next() && entry.term >= term,
                        "entry={}/{} after {}/{}", entry.index.value, entry.term.value, index.value,
                        term.value);
        index = entry.index;
        term = entry.term;
        hashes_.push_back(hash = prefix_hash(hash, entry));
    }
}

[[gnu::always_inline]] inline std::size_t Log::offset_of(LogIndex index) const {
    LOCKSTEP_ASSERT(index > base_index() && index <= last_index(), "index={} base={} last={}",
                    index, base_index().value, last_index().value);
    return static_cast<std::size_t>(index.value - base_index().value - 1);
}

[[gnu::flatten]] Term Log::term_at(LogIndex index) const {
    if (index < base_index()) return tail_.at(index.value - oldest_index().value).term;
    return index == base_index() ? stored_.snapshot.term : entry_at(index).term;
}

[[gnu::flatten]] std::uint64_t Log::prefix_hash_at(LogIndex index) const {
    return index == base_index() ? stored_.snapshot.prefix_hash : hashes_[offset_of(index)];
}

const Entry& Log::entry_at(LogIndex index) const {
    return stored_.entries[offset_of(index)];
}

std::span<const Entry> Log::entries_from(LogIndex first, std::size_t limit) const {
    if (first > last_index()) return {};
    const auto rest = first <= base_index() && first > oldest_index()
                          ? std::span(tail_).subspan(first.value - oldest_index().value)
                          : std::span<const Entry>(stored_.entries).subspan(offset_of(first));
    return rest.first(std::min(limit, rest.size()));
}

LogIndex Log::last_at_or_below(LogIndex index, Term term) const {
    LOCKSTEP_ASSERT(index >= oldest_index(), "index={} oldest={}", index, oldest_index().value);
    index = std::min(index, last_index());
    while (index > oldest_index() && term_at(index) > term) index = index.prev();
    return index;
}

bool Log::is_up_to_date(LogIndex index, Term term) const {
    return term > last_term() || (term == last_term() && index >= last_index());
}

void Log::append(Entry entry) {
    LOCKSTEP_ASSERT(entry.index == last_index().next(), "index={} last={}", entry.index,
                    last_index().value);
    LOCKSTEP_ASSERT(entry.term >= last_term() && entry.term <= stored_.hard.term,
                    "term={} last_term={} current={}", entry.term.value, last_term().value,
                    stored_.hard.term.value);
    hashes_.push_back(prefix_hash(prefix_hash_at(last_index()), entry));
    last_ = entry.index;
    stored_.entries.push_back(std::move(entry));
    if (replaced_.empty()) return;
    replaced_.resize(replaced_.size() - std::min(replaced_.size(), freed_at_once));
    if (replaced_.empty()) replaced_.shrink_to_fit();
}

void Log::truncate(LogIndex from, LogIndex commit) {
    LOCKSTEP_ASSERT(from > commit, "from={} commit={}", from.value, commit.value);
    const std::size_t kept = offset_of(from);
    stored_.entries.resize(kept);
    hashes_.resize(kept);
    last_ = from.prev();
}

void Log::compact(Snapshot snapshot, LogIndex tail_after) {
    LOCKSTEP_ASSERT(has(snapshot.index, snapshot.term), "index={}/{} base={} last={}",
                    snapshot.index, snapshot.term.value, base_index().value, last_index().value);
    const auto gone = static_cast<std::ptrdiff_t>(snapshot.index.value - base_index().value);
    if (tail_.empty()) tail_.push_back({base_index(), stored_.snapshot.term, Blob()});
    std::erase_if(tail_, [&](const Entry& entry) { return entry.index < tail_after; });
    const auto first_kept = stored_.entries.begin() + gone;
    std::move(std::ranges::lower_bound(stored_.entries.begin(), first_kept, tail_after, {},
                                       &Entry::index),
              first_kept, std::back_inserter(tail_));
    if (std::cmp_greater(gone, freed_at_once)) {
        replaced_ = std::exchange(stored_.entries, {});
        stored_.entries.reserve(replaced_.size());
        std::move(first_kept, replaced_.end(), std::back_inserter(stored_.entries));
    } else {
        stored_.entries.erase(stored_.entries.begin(), first_kept);
    }
    hashes_.erase(hashes_.begin(), hashes_.begin() + gone);
    stored_.snapshot = std::move(snapshot);
}

void Log::reset(Snapshot snapshot) {
    LOCKSTEP_ASSERT(snapshot.term <= stored_.hard.term, "term={} current={}", snapshot.term.value,
                    stored_.hard.term.value);
    replaced_ = std::exchange(stored_.entries, {});
    hashes_.clear();
    tail_.clear();
    last_ = snapshot.index;
    stored_.snapshot = std::move(snapshot);
}

}  // namespace lockstep::raft
