#include "extras/real/sandbox/kernel/file.hpp"

#include "extras/real/sandbox/kernel/kernel.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

namespace lockstep::sandbox {
namespace {

constexpr std::uint64_t highest_count = UINT64_MAX - 1;

}  // namespace

File::File(Kernel& kernel, int flags) : number(++kernel.tickets), flags(flags), kernel_(kernel) {}

File::~File() {
    while (!watchers_.empty()) {
        Epoll& epoll = *watchers_.back();
        epoll.remove(std::ranges::find(epoll.entries_, this, &Epoll::Entry::file));
    }
}

void File::wake_at_change(Thread& thread) {
    if (!std::ranges::contains(sleepers_, &thread)) sleepers_.push_back(&thread);
}

void File::changed(Events events) {
    if (is_ours) kernel_.has_news = true;
    for (Thread* const thread : sleepers_) kernel_.wake(*thread);
    sleepers_.clear();
    for (Epoll* const epoll : watchers_) epoll->notice(*this, events);
}

Epoll::~Epoll() {
    while (!entries_.empty()) remove(entries_.begin());
}

Events Epoll::readiness() const {
    return std::ranges::any_of(queued_, &Entry::due) ? can_read : 0;
}

void Epoll::notice(const File& file, Events events) {
    for (Entry& entry : entries_)
        if (entry.file == &file && (entry.events & events) != 0) queue(entry);
}

void Epoll::queue(Entry& entry) {
    if (!std::exchange(entry.is_queued, true)) queued_.push_back(&entry);
    changed(can_read);
}

void Epoll::remove(std::list<Entry>::iterator entry) {
    std::vector<Epoll*>& watchers = entry->file->watchers_;
    watchers.erase(std::ranges::find(watchers, this));
    std::erase(queued_, &*entry);
    entries_.erase(entry);
}

bool Epoll::reaches(const File& file) const {
    return &file == this ||
           std::ranges::any_of(watchers_, [&](const Epoll* above) { return above->reaches(file); });
}

int Epoll::control(int operation, int descriptor, File& file, const epoll_event& event) {
    auto entry = std::ranges::find_if(entries_, [&](const Entry& one) {
        return one.file == &file && one.descriptor == descriptor;
    });
    if (&file == this || operation < EPOLL_CTL_ADD || operation > EPOLL_CTL_MOD) return -EINVAL;
    if (operation == EPOLL_CTL_ADD) {
        if (entry != entries_.end()) return -EEXIST;
        if (reaches(file)) return -ELOOP;
        entry = entries_.insert(entry, {&file, descriptor, 0, 0});
        file.watchers_.push_back(this);
    }
    if (entry == entries_.end()) return -ENOENT;
    if (operation == EPOLL_CTL_DEL) {
        remove(entry);
        return 0;
    }
    entry->events = event.events | always_reported;
    entry->data = event.data.u64;
    if (entry->due() != 0) queue(*entry);
    return 0;
}

std::vector<epoll_event> Epoll::harvest(std::size_t most) {
    std::vector<epoll_event> found;
    for (std::size_t left = queued_.size(); left > 0 && found.size() < most; --left) {
        Entry& entry = *queued_.front();
        queued_.pop_front();
        const Events due = entry.due();
        if (due != 0) found.push_back({due, {.u64 = entry.data}});
        entry.is_queued = due != 0 && (entry.events & (EPOLLET | EPOLLONESHOT)) == 0;
        if (entry.is_queued) queued_.push_back(&entry);
        if (due != 0 && (entry.events & EPOLLONESHOT) != 0) entry.events = 0;
    }
    return found;
}

Events Counter::readiness() const {
    return (count_ > 0 ? can_read : 0) | (count_ < highest_count ? can_write : 0);
}

std::int64_t Counter::read(std::string& bytes, std::size_t most, int /*options*/) {
    if (most < sizeof count_) return -EINVAL;
    if (count_ == 0) return -EAGAIN;
    const std::uint64_t taken = is_semaphore_ ? 1 : count_;
    count_ -= taken;
    bytes = bytes_of(taken);
    changed(can_write);
    return sizeof taken;
}

std::int64_t Counter::write(std::string_view bytes) {
    std::uint64_t more = UINT64_MAX;
    if (bytes.size() >= sizeof more) std::memcpy(&more, bytes.data(), sizeof more);
    if (more > highest_count) return -EINVAL;
    if (more > highest_count - count_) return -EAGAIN;
    count_ += more;
    changed(can_read);
    return sizeof more;
}

}  // namespace lockstep::sandbox
