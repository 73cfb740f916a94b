#include "tools/testing/verify/ideal_experiments.hpp"

#include "core/base/assert.hpp"
#include "tools/testing/verify/holders_calls.hpp"
#include "tools/testing/verify/quiet_run.hpp"

#include <algorithm>
#include <mutex>
#include <set>
#include <span>
#include <utility>

namespace lockstep::own {
namespace {

// A second run has other tokens, times and ids, to show which part of an effect's name holds them.
// These values change both the first and the last digit, so the whole number shows as changed.
constexpr Token other_token_step = 7'777'777;
constexpr Duration other_time = microseconds(1'111'111'111'111'111);
constexpr std::uint64_t other_ids = 4'321;
constexpr int most_tries_of_a_claim = 4;

/// True if the call has another key with other ids, although nothing has been stored before it.
bool has_own_key(const Request& call, const Run& run, const Run& with_other_ids) {
    const auto stores = [](const auto& request) {
        return request->kind != Request::Kind::Read && request->kind != Request::Kind::Call &&
               request->change != Request::Change::None;
    };
    if (call.number > with_other_ids.requests.size() ||
        std::ranges::any_of(std::span(run.requests).first(call.number), stores))
        return false;
    const Request& twin = *with_other_ids.requests[call.number - 1];
    return twin.path == call.path && twin.idempotency_key != call.idempotency_key;
}

/// Returns a hash by which two runs are compared. It covers all requests. For those that follow
/// `after_request`, it also covers the numbers and texts that they wrote or got.
std::uint64_t course_of(const QuietRun& run, std::size_t after_request) {
    std::uint64_t course = run.trace();
    for (const auto& request : run->requests)
        if (request->number > after_request)
            course = hash_words(course, hash_of(text_of(request->value)));
    return course;
}

class IdealExperiments final : public Experiments {
public:
    IdealExperiments(Plan plan, Setting setting)
        : plan_(std::move(plan)), setting_(std::move(setting)) {
        plan_.promises.clear();
    }

    void prepare(Actor worker, Acquires before) override { findings_on(worker, before); }

    Likeness compare(const Request& call) override {
        const Findings& found = findings_on(call.worker, call.failed_acquire.before);
        Likeness likeness{found.holders.sites_of(call)};
        if (const auto known = found.by_path.find(call.path); known != found.by_path.end()) {
            likeness.holders_sites.insert(known->second.holders_sites.begin(),
                                          known->second.holders_sites.end());
            likeness.has_own_key = known->second.has_own_key;
        } else if (!found.holders.has_site(call.site)) {
            // The experiment never got to this line of code. So assume that a holder makes the
            // same call from there.
            likeness.holders_sites.insert(call.site);
        }
        return likeness;
    }

    void try_claims(Evidence& evidence) const override {
        std::set<Evidence::Function> functions;
        for (const auto& [lines, claims] : evidence.doubtful_claims)
            if (!evidence.bears_out(claims))
                for (const auto& [function, name] : claims.functions) functions.insert(function);
        if (functions.empty()) return;
        const QuietRun calm = run({});
        for (const Evidence::Function& function : functions)
            if (changes_service(function, calm)) evidence.changing_functions.insert(function);
    }

private:
    /// About the calls after one failed acquire of one worker.
    struct Findings {
        HoldersCalls holders;
        std::map<std::uint64_t, Likeness> by_path;
    };

    QuietRun run(const Conditions& conditions) const { return {plan_, setting_, conditions}; }

    const Findings& findings_on(Actor actor, Acquires before) {
        const auto worker = static_cast<Actor>(actor % plan_.turns.size());
        const std::scoped_lock guard(mutex_);
        const auto [known, is_new] = known_.try_emplace({worker, before});
        if (!is_new) return known->second;
        LOCKSTEP_ASSERT(sim::Fiber::running() == nullptr, "runs cannot nest in a fiber");
        // Alone, the worker is sure to get the lock. But it may have no work unless workers of
        // other kinds run, too. So try both.
        Workers others = 0;
        for (std::size_t other = 0; other < plan_.turns.size(); ++other)
            if (plan_.first_of_kind[other] != plan_.first_of_kind[worker]) others |= 1U << other;
        for (const Workers company : std::set<Workers>{0, others})
            win_and_lose(company | (1U << worker), {worker, before}, known->second);
        return known->second;
    }

    /// Lets the worker win the contest in each turn, and then lose it in each turn.
    void win_and_lose(Workers cast, IdealWorld::Contest contest, Findings& found) const {
        const QuietRun won = run({cast, contest});
        found.holders.add(*won);
        found.holders.add_variants(
            *won, *run({.cast = cast, .contest = contest, .token_step = other_token_step}));
        found.holders.add_variants(
            *won, *run({.cast = cast, .contest = contest, .clocks_ahead = other_time}));
        std::set<std::string_view> granted;
        for (const auto& hold : won->holds) granted.insert(hold->lock->name);
        contest.is_lost = true;
        const QuietRun lost = run({cast, contest});
        const QuietRun renamed = run({.cast = cast, .contest = contest, .ids_before = other_ids});
        for (const auto& call : lost->requests) {
            if (call->kind != Request::Kind::Call || call->worker != contest.worker ||
                call->failed_acquire.lock == nullptr ||
                call->failed_acquire.before != contest.before ||
                !granted.contains(call->failed_acquire.lock->name))
                continue;
            Likeness& likeness = found.by_path[call->path];
            std::set<std::uint64_t> sites = found.holders.sites_of(*call);
            if (!sites.empty() && has_own_key(*call, *lost, *renamed)) likeness.has_own_key = true;
            likeness.holders_sites.merge(sites);
        }
    }

    /// Compares a run in which a request is lost with one in which only its answer is. Its sender
    /// sees a timeout in both. So if the runs differ later, the request has changed its service.
    bool changes_service(const Evidence::Function& function, const QuietRun& calm) const {
        int tries = 0;
        for (const auto& request : calm->requests) {
            if (request->function_type == nullptr || function != function_of(*request)) continue;
            const auto course_after = [&](Fault fault) {
                return course_of(run({.fault = fault, .struck_step = calm.step_of(*request)}),
                                 request->number);
            };
            if (course_after(Fault::Lost) != course_after(Fault::Unanswered)) return true;
            if (++tries == most_tries_of_a_claim) break;
        }
        return false;
    }

    Plan plan_;
    const Setting setting_;
    std::mutex mutex_;
    std::map<std::pair<Actor, Acquires>, Findings> known_;
};

}  // namespace

std::shared_ptr<Experiments> ideal_experiments(const Plan& plan, const Setting& setting) {
    return std::make_shared<IdealExperiments>(plan, setting);
}

}  // namespace lockstep::own
