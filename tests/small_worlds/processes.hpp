#pragma once

#include "tests/small_worlds/demand.hpp"
#include "tests/small_worlds/explorer.hpp"
#include "tests/small_worlds/fingerprint_map.hpp"
#include "tests/small_worlds/inputs.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::test::small_worlds {

/// A real object of the core with its clock and disk. A View is all that the world sees of it.
template <class View>
class Process {
public:
    virtual ~Process() = default;
    virtual void step(const Input& input, std::vector<Input>& sent) = 0;
    virtual std::uint64_t fingerprint() const = 0;
    virtual View view() const = 0;
};

/// Far from zero, which the core reads as "long ago".
inline constexpr LocalTime start_time{seconds(1'000'000).ns};

/// The number of one state of one process. Zero means none.
using StateId = std::uint32_t;

/// Runs the processes of a world, and lets a search return to their earlier states.
///
/// Servers and replicas cannot be copied. So each state gets a number, and each transition
/// (state, input) -> (state, messages) is computed once and then remembered. To compute it, the
/// object is rebuilt from the inputs that first led to its state.
///
/// A walk never returns. There, each process keeps one object and one number, and nothing depends
/// on the fingerprints of states.
template <class View>
class Processes {
public:
    using Object = std::unique_ptr<Process<View>>;
    struct Transition {
        StateId next;
        std::span<const InputId> sent;  ///< valid until the next step
    };

    Processes(Mode mode, Inputs& inputs, std::function<Object(int process)> make)
        : mode_(mode), inputs_(inputs), make_(std::move(make)) {}

    StateId start(int process) { return add_state(make_(process), process, {}); }
    /// The reference is valid until the next step.
    const View& view(StateId state) const { return views_[state]; }

    Transition step(StateId state, InputId input) {
        if (mode_ == Mode::Walk) {
            Process<View>& object = *cache_[state].object;
            sent_.clear();
            run(object, input, sent_);
            views_[state] = object.view();
            return {state, sent_};
        }
        std::uint32_t& id = edge_ids_[spread(std::uint64_t{state} << 32 | input)];
        if (id == 0) {
            edges_.push_back(compute({state, input}));
            id = edges_.size();
        }
        return {edges_[id - 1].next, sent_by(edges_[id - 1])};
    }

    /// Tests the fingerprints: if two histories led to one fingerprint, each transition must give
    /// the same result after both. Call it after the search, when all transitions are known.
    void check_second_histories() {
        for (const Edge& edge : edges_) {
            const Origins& origins = origins_[edge.cause.state];
            if (origins.second.state == 0) continue;
            const Object object = rebuild(origins.process, origins.second);
            std::vector<InputId> sent;
            run(*object, edge.cause.input, sent);
            SMALL_WORLD_DEMAND("complete-fingerprint",
                               id_of(*object, origins.process) == edge.next &&
                                   std::ranges::equal(sent, sent_by(edge)),
                               "two histories have one fingerprint, but differ when {}\nThe "
                               "first:\n{}The second:\n{}"
                               "Add what tells them apart to tests/small_worlds/fingerprint.hpp",
                               inputs_.describe(edge.cause.input), history(origins.first),
                               history(origins.second));
        }
    }

private:
    /// Keeps the memory of a search below a gigabyte.
    static constexpr std::size_t max_states = 2'000'000;

    struct Cause {
        StateId state = 0;  ///< zero: the process has just started
        InputId input = 0;
    };
    struct Origins {
        int process = 0;
        Cause first;
        Cause second;  ///< the latest other way to the same fingerprint, if there is any
    };
    struct Edge {
        Cause cause;
        StateId next;
        std::uint32_t sent_begin;  ///< a place in `sent_`
        std::uint32_t sent_end;
    };
    struct Cached {
        StateId state = 0;
        Object object;
    };

    Edge compute(Cause cause) {
        const int process = origins_[cause.state].process;
        const auto sent_begin = static_cast<std::uint32_t>(sent_.size());
        Object object = object_in(cause.state);
        run(*object, cause.input, sent_);
        StateId& next = id_of(*object, process);
        if (next == 0) {
            next = add_state(std::move(object), process, cause);
        } else if (next != cause.state || origins_[next].second.state == 0) {
            // A step that changes nothing is kept only if the state has no second history yet.
            origins_[next].second = cause;
        }
        return {cause, next, sent_begin, static_cast<std::uint32_t>(sent_.size())};
    }
    StateId add_state(Object object, int process, Cause cause) {
        const auto state = static_cast<StateId>(views_.size());
        SMALL_WORLD_DEMAND("search-finishes", state < max_states,
                           "the search is unfinished after {} states of single processes", state);
        views_.push_back(object->view());
        origins_.push_back({process, cause, {}});
        cache_[state % cache_.size()] = {state, std::move(object)};
        return state;
    }
    StateId& id_of(const Process<View>& object, int process) {
        return state_ids_[hash_words(process, object.fingerprint())];
    }

    Object object_in(StateId state) {
        Cached& cached = cache_[state % cache_.size()];
        if (cached.state == state) return std::exchange(cached, {}).object;
        return rebuild(origins_[state].process, origins_[state].first);
    }
    Object rebuild(int process, Cause last) {
        if (last.state == 0) return make_(process);
        Object object = object_in(last.state);
        messages_.clear();
        object->step(inputs_[last.input], messages_);
        return object;
    }
    void run(Process<View>& object, InputId input, std::vector<InputId>& sent) {
        messages_.clear();
        object.step(inputs_[input], messages_);
        for (Input& message : messages_) sent.push_back(inputs_.id_of(std::move(message)));
    }
    std::span<const InputId> sent_by(const Edge& edge) const {
        return {sent_.data() + edge.sent_begin, sent_.data() + edge.sent_end};
    }
    std::string history(Cause last) const {
        if (last.state == 0) return "";
        return history(origins_[last.state].first) + "  " + inputs_.describe(last.input) + "\n";
    }

    Mode mode_;
    Inputs& inputs_;
    std::function<Object(int)> make_;
    FingerprintMap state_ids_;
    std::vector<View> views_{View()};          ///< by StateId
    std::vector<Origins> origins_{Origins()};  ///< by StateId
    FingerprintMap edge_ids_;                  ///< places in `edges_`, counted from 1
    std::vector<Edge> edges_;
    std::vector<InputId> sent_;      ///< the messages of all edges, in a row
    std::array<Cached, 512> cache_;  ///< objects in recent states, which need no rebuilding
    std::vector<Input> messages_;    ///< of the current step
};

}  // namespace lockstep::test::small_worlds
