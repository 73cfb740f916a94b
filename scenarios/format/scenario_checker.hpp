#pragma once

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "scenarios/format/operations.hpp"
#include "scenarios/format/scenario.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_values.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Only for scenario_check.cpp and fault_check.cpp.
namespace lockstep::scenario {

/// Checks the values of a scenario together. Keeps only the first error.
class Checker {
public:
    /// `pinned`: a seed has drawn the values (see check_pinned).
    explicit Checker(const Scenario& scenario, bool pinned = false)
        : s_(scenario), by_hand_(!pinned && !scenario.repro) {}

    Checked run() {
        cluster();
        if (checked_) checked_ = check_groups(s_);
        lease();
        raft();
        surroundings();
        workload();
        expectations();
        for (std::size_t i = 0; i < s_.faults.size(); ++i) fault(s_.faults[i], i);
        phases();
        if (checked_) checked_ = check_operations(s_);
        if (s_.repro) repro(*s_.repro);
        return checked_;
    }

private:
    struct Ranges;

    void object(std::string key, std::string message) {
        if (checked_) checked_ = Objection{std::move(key), std::move(message)};
    }
    void number(const char* key, std::uint64_t value, std::uint64_t low, std::uint64_t high,
                const char* note = "") {
        if (value < low || value > high)
            object(key, fmt::format("found {}{}; expected {} to {}", value, note, low, high));
    }
    void span(const std::string& key, Duration value, Duration low, Duration high) {
        if (value < low || value > high)
            object(key, fmt::format("found {}; expected {} to {}", sim::to_string(value),
                                    sim::to_string(low), sim::to_string(high)));
    }
    void range(const char* key, const DurationRange& value, Duration low, Duration high) {
        span(key, value.min, low, high);
        span(key, value.max, low, high);
        if (value.max < value.min)
            object(key, fmt::format("found {}; expected the smaller value first", text_of(value)));
    }
    void range(const char* key, const CountRange& value, std::uint64_t low, std::uint64_t high) {
        number(key, value.min, low, high);
        number(key, value.max, low, high);
        if (value.max < value.min)
            object(key, fmt::format("found {}; expected the smaller value first", text_of(value)));
    }
    void share(const std::string& key, Ppm value, std::int64_t high = 1'000'000) {
        if (value.value < 0 || value.value > high)
            object(key,
                   fmt::format("found {}; expected 0% to {}", text_of(value), text_of(Ppm{high})));
    }

    void cluster();
    void lease();
    void raft();
    void surroundings();
    void workload();
    void phases();
    void expectations();
    void repro(const ReproNote& note);
    void fault(const sim::Fault& fault, std::size_t index);
    void frequency(const sim::Fault& fault, const std::string& key);
    void fault_times(const sim::Fault& fault, const std::string& key);
    void fault_amounts(const sim::Fault& fault, const std::string& key);
    void strand(const sim::Fault& fault, const std::string& key);
    void trigger(const sim::Trigger& trigger, const std::string& key);
    void aim(const sim::Aim& aim, const std::string& key, const std::vector<std::string>& also);
    void group_aim(const sim::Fault& fault, const std::string& key);
    std::vector<std::string> groups() const;
    void peer(std::string_view name, const std::string& key);
    /// Message kinds are known only for our own service, so names of others are not checked.
    bool is_message(std::string_view name) const {
        return s_.service != "raft" || std::ranges::contains(message_names(), name);
    }
    /// Your own service can give its servers names, which are not checked here, either.
    bool is_process(std::string_view name) const {
        if (s_.service != "raft") return aim_of(name).by == sim::Aim::By::Process;
        return is_client(s_, name) || std::ranges::contains(server_names(s_), name) ||
               std::ranges::contains(rude_names(s_), name) ||
               std::ranges::contains(resource_names(s_), name) ||
               (name == "operator" && has_operator());
    }
    bool has_operator() const {
        return !s_.operations.empty() || (s_.swarm && s_.swarm->operations > 0);
    }
    std::string processes() const {
        const auto clients = client_names(s_);
        const char* first = clients.size() > limits::clients ? "worker-z, worker-27 to " : "";
        return fmt::format(
            "n1 to n{}, {}{}{}", s_.cluster.servers + spares_of(s_),
            clients.empty() ? "" : fmt::format("worker-a to {}{}, ", first, clients.back()),
            has_operator() ? "operator, " : "", joined(resource_names(s_)));
    }

    const Scenario& s_;
    const bool by_hand_;  ///< also refuse values that can run, but have no effect
    Checked checked_;     ///< has the first error
};

}  // namespace lockstep::scenario
