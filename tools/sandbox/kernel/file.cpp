#include "tools/sandbox/kernel/file.hpp"

#include "tools/sandbox/kernel/kernel.hpp"

#include <climits>

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

namespace lockstep::sandbox {
namespace {

struct PipeBuffer {
    std::size_t size;
    std::string bytes = {};
    std::array<File*, 2> ends = {};  ///< by O_RDONLY and O_WRONLY; null: closed
};

class PipeEnd final : public File {
public:
    PipeEnd(Kernel& kernel, int flags, std::shared_ptr<PipeBuffer> pipe)
        : File(kernel, flags), writes_((flags & O_WRONLY) != 0), pipe_(std::move(pipe)) {
        pipe_->ends.at(writes_ ? 1 : 0) = this;
    }
    ~PipeEnd() override {
        pipe_->ends[writes_ ? 1 : 0] = nullptr;
        if (other() != nullptr) other()->changed(any_event);
    }

    Events readiness() const override {
        if (writes_) return (room() >= PIPE_BUF ? can_write : 0) | (other() ? 0 : Events{EPOLLERR});
        return (pipe_->bytes.empty() ? 0 : can_read) | (other() ? 0 : Events{EPOLLHUP});
    }

    std::int64_t read(std::string& bytes, std::size_t most, int /*options*/) override {
        if (writes_) return -EBADF;
        if (pipe_->bytes.empty()) return other() == nullptr || most == 0 ? 0 : -EAGAIN;
        const bool was_full = room() < PIPE_BUF;
        bytes.assign(pipe_->bytes, 0, most);
        pipe_->bytes.erase(0, most);
        if (was_full && other() != nullptr) other()->changed(can_write);
        return static_cast<std::int64_t>(bytes.size());
    }

    std::int64_t write(std::string_view bytes) override {
        if (!writes_) return -EBADF;
        if (bytes.empty()) return 0;
        if (other() == nullptr) return -EPIPE;
        if (room() < std::min<std::size_t>(bytes.size(), PIPE_BUF)) return -EAGAIN;
        const std::string_view part = bytes.substr(0, room());
        pipe_->bytes += part;
        other()->changed(can_read);
        return static_cast<std::int64_t>(part.size());
    }

    std::size_t unread() const override { return pipe_->bytes.size(); }

private:
    File* other() const { return pipe_->ends[writes_ ? 0 : 1]; }
    std::size_t room() const { return pipe_->size - pipe_->bytes.size(); }

    bool writes_;
    std::shared_ptr<PipeBuffer> pipe_;
};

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
    if (std::ranges::find(sleepers_, &thread) == sleepers_.end()) sleepers_.push_back(&thread);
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

PipeEnds make_pipe(Kernel& kernel, int flags, std::size_t size) {
    const auto pipe = std::make_shared<PipeBuffer>(PipeBuffer{size});
    return {std::make_shared<PipeEnd>(kernel, flags | O_RDONLY, pipe),
            std::make_shared<PipeEnd>(kernel, flags | O_WRONLY, pipe)};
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
