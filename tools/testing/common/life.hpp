#pragma once

#include "tools/testing/common/run.hpp"
#include "tools/testing/common/strand.hpp"

#include <chrono>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::tools::testing {

/// One life of one worker: what its calls mean, and what the judges learn of them. A search derives
/// from this, and decides how long each call takes and how it ends. life.cpp has the turns and
/// tasks, life_locks.cpp the locks, and life_requests.cpp the store and the services.
class Life : protected Worker, Locks, Store {
public:
    Life(Run& run, Actor worker);
    ~Life() override;
    Life(const Life&) = delete;
    Life& operator=(const Life&) = delete;

    Actor worker() const { return worker_; }
    /// The grants that it has not given back, also the lost ones.
    const std::vector<Hold*>& holds() const { return holds_; }
    bool is_in_turn() const { return !strands_.empty() && strands_.front()->is_busy; }
    bool watches_a_lock() const;
    bool is_over() const { return is_over_; }
    /// The process is dead, and its fibers are about to be unwound.
    void end(bool by_crash);
    /// The stop token follows with `tell_losses`.
    void lose(Hold& hold);
    void tell_losses();

protected:
    /// What a search provides. Functions that wait throw sim::FiberKilled at a crash. A limit of
    /// Duration::max() is none.
    virtual std::unique_ptr<Strand> make_strand() = 0;
    /// Runs `body` on a new fiber.
    virtual void launch(Strand& strand, std::function<void()> body) = 0;
    virtual void pass_time(Strand& strand, Duration time) = 0;
    /// Returns `is_done()` when that is true, or after `limit`.
    virtual bool await(Strand& strand, const std::function<bool()>& is_done, Duration limit) = 0;
    /// The result of such an `is_done` may have changed.
    virtual void stir() {}
    /// Returns the token or the number of the grant, or no_token.
    virtual Token take(Strand& strand, const NamedLock& lock, Duration limit,
                       const std::stop_token& cancel) = 0;
    virtual void on_grant(Hold& hold) = 0;
    virtual bool may_act(const Hold& hold) = 0;
    virtual void give_back(Strand& strand, Hold& hold) = 0;
    virtual std::optional<Leader> follow(Strand& strand, const NamedLock& lock, Token seen,
                                         Duration limit, const std::stop_token& cancel) = 0;
    virtual void before_request(Strand& strand, Request::Kind kind, std::string_view name,
                                std::uint64_t site) = 0;
    virtual void post(Strand& strand, Request& request) = 0;
    /// Sends the request, unless it was posted. Returns false if no answer comes in time.
    virtual bool exchange(Strand& strand, Request& request) = 0;
    virtual void after_write(Strand& /*strand*/) {}
    /// The user's code is about to go on after a call.
    virtual void on_return(Strand& /*strand*/) {}
    /// It looks at something that can change while the process stands still.
    enum class Look : std::uint8_t { Once, FromNowOn, AtShared };
    virtual void on_look(Look /*how*/) {}
    virtual Duration local_time() = 0;
    virtual Duration wall_time() = 0;
    virtual std::uint64_t draw(std::uint64_t count) = 0;
    virtual bool is_told_to_stop() const = 0;

    Strand& add_strand(bool is_task);
    const std::vector<std::unique_ptr<Strand>>& strands() const { return strands_; }
    /// Null outside of this life's fibers, as in a stop callback.
    Strand* current() const;
    /// Call these on the fiber of the first strand. Returns false if the worker cannot go on.
    bool take_turn();
    void exit();

    const std::string& name() const override { return name_of(worker_); }
    std::string new_id() override;

    Run& run_;

private:
    class OwnGrant;

    Locks& locks() override { return *this; }
    Store& store() override { return *this; }
    std::chrono::steady_clock::time_point now() const override;
    std::chrono::system_clock::time_point wall_clock() const override;
    std::uint64_t random(std::uint64_t count) override;
    bool stopping() const override;
    void check(std::string_view promise, bool holds) override;
    void note(std::string_view text) override;
    std::any& shared_slot(const std::type_info& type) override;
    void shared_as_bytes(const std::type_info& type, std::span<const std::byte> bytes) override;
    void sleep(std::chrono::nanoseconds time) override;
    Task start_task(const std::function<void()>& body) override;
    bool run_as(Strand& strand, const std::function<void()>& body);
    void count_poll() const;
    void on_fault(Strand& strand);

    /// Does the work of a call in which time may pass.
    template <class Work>
    void blocking(Work work) {
        Strand* strand = enter();
        if (strand == nullptr) return;
        const auto all = [&] {
            send_releases(*strand);
            work(*strand);
            strand->turn.guard = Strand::Turn::Guard::None;
            on_return(*strand);
        };
        if (std::uncaught_exceptions() == 0) return all();
        try {
            all();
        } catch (const sim::FiberKilled&) {  // NOLINT(bugprone-empty-catch): the next call throws
        }
    }
    Strand* enter();

    std::optional<Lock> ask(std::string_view name, std::string_view value,
                            std::chrono::nanoseconds wait, const std::stop_token& cancel) override;
    std::optional<Leader> watch(std::string_view name, Token seen, std::chrono::nanoseconds wait,
                                const std::stop_token& cancel) override;
    bool await_own_grant(Strand& strand, const NamedLock& lock, Duration& limit,
                         const std::stop_token& cancel);
    Lock grant(Strand& strand, const NamedLock& lock, Token order, std::string_view value);
    void release(Hold& hold);
    void send_releases(Strand& strand);

    Answer call(std::string_view effect, std::string_view idempotency_key) override;
    void calls_from(const char* file, int line) override;
    void comes_from(int line, const Fingerprint& value) override;
    Answer call_service(std::string_view name, const RemoteCall& call, std::any& result) override;
    const std::any* get(std::string_view key, Token token) override;
    Answer put(std::string_view key, std::any value, Token token, Writing how) override;
    Answer flush() override;
    Request& begin(Strand& strand, Request::Kind kind, std::string_view name, Token token,
                   std::uint64_t site, bool has_key = false);
    void find_holds(Strand& strand, Request& request);
    bool find_grant_of_token(Request& request) const;
    Answer finish(Strand& strand, Request& request);
    void await_async_writes(Strand& strand, std::optional<std::string_view> key = {});
    static void learn_from(Strand& strand, const Strand& task);
    void take_over_locks(Strand& strand, Strand& task);
    const Request* basis_for(Strand& strand, const Key& key) const;

    const Actor worker_;
    bool is_over_ = false;
    bool has_exited_ = false;          ///< its tasks stand still
    mutable std::uint64_t polls_ = 0;  ///< since time could last pass
    std::uint64_t site_ = 0;           ///< of the request that is about to be made
    Fingerprint value_{};              ///< that it writes
    std::vector<Hold*> holds_;
    std::vector<Hold*> former_holds_;
    std::vector<std::unique_ptr<Strand>> strands_;  ///< the first one takes the turns
    /// A loop may spawn thousands of tasks, so each spawn moves the ended ones here.
    std::vector<std::unique_ptr<Strand>> ended_tasks_;
    Test::Turn turn_;  ///< with this life's copy of the captures
};

}  // namespace lockstep::tools::testing
