#pragma once

#include "harness/own_worker.hpp"
#include "tools/testing/leaders.hpp"
#include "tools/testing/promise_judge.hpp"
#include "tools/testing/update_judge.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::own {

// Marks that say whether the locks have guarded anything.
inline constexpr const char* fenced_mark = "worker-used-token";
inline constexpr const char* wrote_mark = "worker-wrote";
inline constexpr const char* wrote_under_lock_mark = "worker-wrote-under-lock";

/// What one life of one worker is doing.
struct Activity {
    sim::ProcessId process;
    bool over = false;
    /// The latest grant of each lock, until the service has been asked to release it.
    std::vector<std::shared_ptr<Hold>> holds = {};
    /// It has asked for this lock in vain while it held another, and done no work since.
    LockId waits_for = {};
    Note wait = {};
};

/// All that the workers of one run have in common.
class Application final : public harness::Application {
public:
    Application(std::shared_ptr<const Plan> test, const scenario::Resolved& resolved,
                sim::World& world, world::Recorder& recorder);

    std::unique_ptr<workloads::Workload> make_worker() override;
    std::unique_ptr<sim::Program> make_store() override;
    bool wind_down() override;
    void report(harness::Outcome& outcome) const override;

    /// Numbers the locks in the order in which workers name them.
    LockId lock_named(std::string_view name);
    /// The store has received a copy of the request.
    const Request& on_arrival(sim::ProcessId at, std::uint32_t number);

    const std::shared_ptr<const Plan> plan;
    const scenario::Resolved& settings;
    Journal journal;
    KeyStore store;
    PromiseJudge promises;
    std::deque<Activity> activities;
    std::deque<Request> requests;
    std::vector<std::shared_ptr<Hold>> holds;  ///< keeps alive what requests point to
    Leaders leaders{settings.ttl};
    std::uint64_t ids = 0;

private:
    bool finds_deadlock();
    void name_locks_in(std::string& text) const;

    UpdateJudge updates_;
    std::map<std::string, LockId, std::less<>> lock_ids_;
    std::vector<std::string> lock_names_;
    std::optional<sim::SimTime> told_to_stop_;
};

std::unique_ptr<harness::Application> make_application(std::shared_ptr<const Plan> plan,
                                                       const scenario::Resolved& settings,
                                                       sim::World& world,
                                                       world::Recorder& recorder);

}  // namespace lockstep::own
