// Generated workers must reach the same outcomes whether or not the search prunes.
#include "core/base/prng.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tools/testing/verify/all_interleavings.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace lockstep::test::pruning {
namespace {

using namespace std::chrono_literals;
using Outcomes = std::set<std::string>;

enum class Step : std::uint8_t {
    Acquire,
    AcquireOther,
    TryLock,
    WaitBriefly,
    Release,
    Held,
    Read,
    Write,
    Overwrite,
    WriteAsync,
    Call,
    Nap,
    Sleep,
    LongSleep,
    Coin,
    Name,
    Observe,
    Count,
    Append,
    KeepReference,
    AppendAtExit,
    Push,
    Pop,
    Spawn,
};
constexpr std::uint64_t kinds_of_steps = static_cast<std::uint64_t>(Step::Spawn) + 1;

struct Count {
    std::int64_t value = 0;
};
struct List {
    std::vector<std::int64_t> items;
};

/// Each thing that a turn learns changes what it does later.
class Interpreter {
public:
    explicit Interpreter(Worker& worker) : me_(worker) {}
    ~Interpreter() {
        if (at_exit_ != nullptr) at_exit_->items.push_back(-1);
    }
    Interpreter(const Interpreter&) = delete;
    Interpreter& operator=(const Interpreter&) = delete;

    std::int64_t run(const std::vector<Step>& steps) {
        for (std::size_t at = 0; at < steps.size(); ++at) {
            if (steps[at] != Step::Spawn)
                make(steps[at]);
            else if (++at < steps.size())
                tasks_.push_back(me_.spawn([this, step = steps[at]] { make(step); }));
            if (kept_ != nullptr) learn(kept_->value++);
        }
        for (const Task& task : tasks_) task.join();
        return knowledge_;
    }

private:
    void learn(std::int64_t fact) { knowledge_ = (knowledge_ * 31 + fact + 1) % 1'000'003; }
    void learn(Answer answer) { learn(answer.refused ? 1 : answer.timed_out ? 2 : 3); }
    Token token() const { return locks_.empty() ? no_token : locks_.back().token(); }
    void take(const char* name, std::chrono::nanoseconds wait) {
        if (!asked_.insert(name).second) return;
        auto lock = me_.locks().acquire(name, wait);
        learn(lock ? 1 : 0);
        if (lock) locks_.push_back(*std::move(lock));
    }
    void make(Step step) {
        const std::int64_t known = knowledge_;
        switch (step) {
            case Step::Acquire:
                return take("a", no_limit);
            case Step::AcquireOther:
                return take("b", no_limit);
            case Step::TryLock:
                return take("a", 0s);
            case Step::WaitBriefly:
                return take("a", 600ms);
            case Step::Release:
                return (void)std::exchange(locks_, {});
            case Step::Held:
                return learn(!locks_.empty() && locks_.back().held() ? 1 : 0);
            case Step::Read:
                return learn(me_.store().read("key", token()).value_or(-1));
            case Step::Write:
                return learn(me_.store().write("key", known, token()));
            case Step::Overwrite:
                return learn(me_.store().overwrite("key", known));
            case Step::WriteAsync:
                return me_.store().write_async("key", known, token());
            case Step::Call:
                return learn(me_.call("effect " + std::to_string(known % 3)));
            case Step::Nap:
                return me_.sleep(100ms);
            case Step::Sleep:
                return me_.sleep(400ms);
            case Step::LongSleep:
                return me_.sleep(12s);
            case Step::Coin:
                return learn(static_cast<std::int64_t>(me_.random(2)));
            case Step::Name:
                return learn(me_.name().back());
            case Step::Observe:
                return learn(
                    me_.locks().observe("a", no_token, 300ms).value_or(Leader()).token > 0 ? 1 : 0);
            case Step::Count:
                return (void)(me_.shared<Count>().value = known);
            case Step::Append:
                return me_.shared<List>().items.push_back(known);
            case Step::AppendAtExit:
                return (void)(at_exit_ = &me_.shared<List>());
            case Step::KeepReference:
                return (void)(kept_ = &me_.shared<Count>());
            case Step::Push:
                return learn(
                    me_.remote<List>("push", [known](List& list) { list.items.push_back(known); }));
            default:
                return learn(me_.remote<List>("pop",
                                              [](List& list) {
                                                  const std::int64_t last =
                                                      list.items.empty() ? 0 : list.items.back();
                                                  if (!list.items.empty()) list.items.pop_back();
                                                  return last;
                                              })
                                 .value_or(-1));
        }
    }

    Worker& me_;
    std::int64_t knowledge_ = 0;
    std::set<std::string> asked_;
    std::vector<Lock> locks_;
    std::vector<Task> tasks_;
    Count* kept_ = nullptr;
    List* at_exit_ = nullptr;
};

struct Program {
    std::vector<std::vector<Step>> workers;
    bool are_alike = false;
    bool is_judged = false;
    std::uint32_t turns = 2;
    std::uint32_t faults = 1;
};

Program program_of(std::uint64_t seed) {
    Prng prng(seed);
    Program program;
    program.are_alike = prng.below(2) == 0;
    program.is_judged = prng.below(2) == 0;
    program.turns = prng.below(4) == 0 ? 3 : 2;
    program.faults =
        static_cast<std::uint32_t>(program.turns == 3 ? prng.below(2) : 1 + prng.below(4) / 3);
    const std::uint64_t longest = program.turns + program.faults > 3 ? 2 : 3;
    for (int worker = 0; worker < (program.are_alike ? 1 : 2); ++worker) {
        std::vector<Step>& steps = program.workers.emplace_back();
        if (prng.below(2) == 0) steps.push_back(Step::Acquire);
        for (std::uint64_t left = 1 + prng.below(longest); left > 0; --left)
            steps.push_back(
                static_cast<Step>(std::min(prng.below(kinds_of_steps + 2), kinds_of_steps - 1)));
    }
    return program;
}

std::string text_of(const std::any& value) {
    if (const auto* number = std::any_cast<std::int64_t>(&value)) return std::to_string(*number);
    if (const auto* count = std::any_cast<Count>(&value)) return std::to_string(count->value);
    std::string text;
    if (const auto* list = std::any_cast<List>(&value))
        for (const std::int64_t item : list->items) text += std::to_string(item) + ",";
    return text;
}

std::string end_of(tools::testing::IdealWorld& world) {
    if (world.has_failed()) return "fails: " + world.violations().front().kind;
    std::string text = "ends: " + text_of(world.store.key_named("key").value);
    for (const std::string& effect : world.store.effects()) text += " " + effect;
    for (const std::type_info* type : {&typeid(Count), &typeid(List)})
        text += " | " + text_of(world.promises.share(*type).facts);
    return text + " | " + text_of(world.store.service(typeid(List)).state);
}

/// Returns all final states, objections and results of turns, unless that takes too many runs.
std::optional<Outcomes> outcomes_of(const Program& program, tools::testing::Pruning how,
                                    std::uint64_t most_runs) {
    Outcomes outcomes;
    Test test;
    for (const std::vector<Step>& steps : program.workers)
        test = test.workers(program.are_alike ? 2 : 1, [&](Worker& me) {
            const std::int64_t knowledge = Interpreter(me).run(steps);
            if (!me.stopping() && !program.is_judged)
                outcomes.insert("learns: " + std::to_string(knowledge));
        });
    tools::testing::SearchState ground{*tools::testing::Plan::of(test)};
    if (!program.is_judged)
        ground.wanted = tools::testing::only(tools::testing::Rule::Own) |
                        tools::testing::only(tools::testing::Rule::Deadlock);
    tools::testing::Runner runner(ground);
    tools::testing::AllInterleavings orders(
        ground, {program.turns, 100, program.faults, 4, milliseconds(250), false, how});
    for (bool more = true; more; more = orders.advance()) {
        if (most_runs-- == 0) return std::nullopt;
        const auto world = runner.run(orders);
        if (!orders.name().ends_with('Z')) outcomes.insert(end_of(*world));
    }
    CHECK(!orders.has_strayed);
    return outcomes;
}

struct Comparison {
    int compared = 0;
    int with_tasks = 0;
    std::vector<std::uint64_t> differing;
    int planted_found = 0;
};

Comparison compare(std::uint64_t programs, std::uint64_t most_runs) {
    Comparison result;
    for (std::uint64_t seed = 1; seed <= programs; ++seed) {
        const Program program = program_of(seed);
        const auto all = outcomes_of(program, tools::testing::Pruning::None, most_runs);
        if (!all) continue;
        ++result.compared;
        result.with_tasks += std::ranges::count(program.workers[0], Step::Spawn) > 0 ? 1 : 0;
        if (outcomes_of(program, tools::testing::Pruning::Sound, most_runs) != all)
            result.differing.push_back(seed);
        if (outcomes_of(program, tools::testing::Pruning::PlantedBug, most_runs) != all)
            ++result.planted_found;
    }
    return result;
}

}  // namespace

TEST_CASE("pruning: it loses no outcome of small workers, but a planted bug does") {
    const Comparison result = compare(few_or_all(20U, 80U), 3'000);
    CHECK(result.compared >= few_or_all(10, 40));
    CHECK(result.differing == std::vector<std::uint64_t>());
    CHECK(result.planted_found > 0);
}

TEST_CASE("pruning: it loses no outcome of hundreds of workers", "[long]") {
    const Comparison result = compare(600, 40'000);
    CAPTURE(result.compared, result.with_tasks, result.planted_found);
    CHECK(result.compared >= 400);
    CHECK(result.with_tasks >= 40);
    CHECK(result.differing == std::vector<std::uint64_t>());
    CHECK(result.planted_found > 0);
}

}  // namespace lockstep::test::pruning
