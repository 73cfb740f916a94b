#pragma once

#include "core/holder/watcher.hpp"
#include "serve/client/client.hpp"
#include "serve/client/talker.hpp"

#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>

namespace lockstep::serve {

/// A holder::Watcher for many threads. From its first watch on, it has its own thread and
/// connections, so it never delays a renewal.
class SharedWatcher {
public:
    /// `warn` must not block.
    SharedWatcher(holder::Terms terms, Courier courier, std::function<void(std::string)> warn);
    /// No watch may be going on.
    ~SharedWatcher();
    SharedWatcher(const SharedWatcher&) = delete;
    SharedWatcher& operator=(const SharedWatcher&) = delete;

    /// Without an answer, it gives up `overtime` after `wait`.
    std::optional<Leader> watch(std::string lock, FencingToken seen, std::optional<Duration> wait,
                                Duration overtime, const std::stop_token& cancel);
    holder::Knowledge knowledge();
    void hear_of(const holder::Knowledge& other);

private:
    struct Caller {
        std::condition_variable_any ended{};
        std::optional<std::string> last_trouble{};  ///< set when the watch has ended
    };

    bool after_step(const Courier::Trouble& trouble);

    const std::function<void(std::string)> warn_;
    std::mutex mutex_;
    holder::Watcher watcher_;
    std::map<holder::Ticket, Caller> callers_;
    holder::Ticket last_ticket_;
    bool closing_ = false;
    Talker talker_;
};

}  // namespace lockstep::serve
