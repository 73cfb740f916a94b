#include "serve/daemon/disk_thread.hpp"

#include "serve/daemon/fatal.hpp"

#include <cstdlib>
#include <sys/eventfd.h>

namespace lockstep::serve {
namespace {

Descriptor new_bell() {
    Descriptor bell(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
    if (!bell) throw_system_failure("cannot create an eventfd");
    return bell;
}

}  // namespace

DiskThread::DiskThread(Loop& loop)
    : bell_(new_bell()), rung_(loop, Watch::For::NewData, bell_.get(), [] {}) {
    rung_.enable(true);
    thread_ = std::thread([this] { work(); });
}

DiskThread::~DiskThread() {
    {
        const std::scoped_lock lock(mutex_);
        stopping_ = true;
    }
    changed_.notify_one();
    thread_.join();
}

void DiskThread::start(std::vector<Job>& jobs) {
    {
        const std::scoped_lock lock(mutex_);
        jobs_.swap(jobs);
        busy_ = true;
    }
    changed_.notify_one();
    jobs.clear();
}

bool DiskThread::busy() {
    const std::scoped_lock lock(mutex_);
    if (thrown_) std::rethrow_exception(thrown_);
    return busy_;
}

void DiskThread::work() {
    std::unique_lock lock(mutex_);
    while (true) {
        changed_.wait(lock, [this] { return busy_ || stopping_; });
        if (stopping_) return;
        lock.unlock();
        std::exception_ptr thrown;
        try {
            for (const Job& job : jobs_) job();
        } catch (const std::exception&) {
            thrown = std::current_exception();
        }
        lock.lock();
        thrown_ = thrown;
        busy_ = false;
        lock.unlock();
        if (::eventfd_write(bell_.get(), 1) != 0) std::abort();  // only after 2^64 batches
        lock.lock();
    }
}

}  // namespace lockstep::serve
