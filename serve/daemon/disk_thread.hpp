#pragma once

#include "serve/common/descriptor.hpp"
#include "serve/daemon/loop.hpp"

#include <condition_variable>
#include <exception>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

namespace lockstep::serve {

/// Runs blocking jobs in order, so that a slow disk does not delay heartbeats and renewals. A job
/// must not touch a Blob, because its reference count is not atomic.
class DiskThread {
public:
    using Job = std::function<void()>;

    /// The loop wakes up after each batch of jobs.
    explicit DiskThread(Loop& loop);
    ~DiskThread();
    DiskThread(const DiskThread&) = delete;
    DiskThread& operator=(const DiskThread&) = delete;

    /// Takes the jobs as the next batch, and empties `jobs`. The thread must not be busy.
    void start(std::vector<Job>& jobs);
    /// True until the batch is done. Rethrows the exception of a job; later jobs have not run.
    bool busy();

private:
    void work();

    Descriptor bell_;
    Watch rung_;
    std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<Job> jobs_;  ///< belongs to the thread while it is busy
    std::exception_ptr thrown_;
    bool busy_ = false;
    bool stopping_ = false;
    std::thread thread_;
};

}  // namespace lockstep::serve
