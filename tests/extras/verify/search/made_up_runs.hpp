#pragma once

#include "core/base/prng.hpp"
#include "extras/real/verify/model/episode.hpp"

#include <algorithm>
#include <cstdint>
#include <vector>

/// Runs without a process, a server or the sandbox.
namespace lockstep::real::verify::made_up {

using Sends = std::vector<std::uint32_t>;  ///< how many requests each worker makes

/// Follows the order, and then lets the oldest request go first. A fault changes nothing but the
/// history of all programs.
inline Observed run_of(const Sends& sends, const Episode& episode = {}) {
    const Choices& choices = episode.choices;
    Observed run;
    run.requests = sends;
    run.struck_at.resize(choices.faults.size());
    std::vector<std::size_t> waiting;
    std::uint64_t history = 0;
    const auto note = [&](std::size_t program, bool is_send, std::uint32_t number) {
        run.work += microseconds(100);
        if (is_send) waiting.push_back(run.places.size());
        run.places.push_back({program,
                              is_send,
                              number,
                              run.work,
                              program + 1,
                              history,
                              static_cast<std::uint32_t>(choices.is_serial ? run.steps.size() : 0),
                              {},
                              0});
        for (std::size_t i = 0; i < choices.faults.size(); ++i)
            if (const RequestFault& fault = choices.faults[i]; fault.program == program &&
                                                               fault.is_at_send() == is_send &&
                                                               fault.number == number) {
                run.struck_at[i] = run.work;
                ++history;
            }
    };
    for (std::size_t program = 0; program < sends.size(); ++program) note(program, true, 1);
    while (!waiting.empty()) {
        const auto next = std::ranges::find_if(waiting, [&](std::size_t i) {
            return run.steps.size() >= choices.order.size() ||
                   choices.order[run.steps.size()].program == run.places[i].program;
        });
        const Place send = run.places[*next];
        run.steps.push_back(*next);
        waiting.erase(next);
        note(send.program, false, send.number);
        if (send.number < sends[send.program]) note(send.program, true, send.number + 1);
    }
    if (!choices.is_serial) run.steps.clear();
    run.checked_at = run.work;
    return run;
}

/// Adds hints that a confused decoder might give. Seed 0 gives none.
inline Observed with_hints(Observed run, std::uint64_t seed) {
    Prng random(seed);
    for (std::size_t i = 0; seed > 0 && i < run.places.size(); ++i) {
        Hint& hint =
            run.hints.emplace_back(Hint{.signature = random.below(5),
                                        .shape = random.below(3),
                                        .relevance = static_cast<Relevance>(random.below(4)),
                                        .changes = random.below(2) == 0,
                                        .is_new = random.below(2) == 0,
                                        .is_repeat = random.below(2) == 0,
                                        .is_idle = random.below(2) == 0});
        if (run.places[i].is_send) hint.first_send = hint.last_send = i;
        if (!run.places[i].is_send) hint.first_receive = hint.last_receive = i;
    }
    return run;
}

/// Its one server is a built-in one, which can meet each fault.
inline Subject subject_with(std::size_t workers, const std::vector<FaultKind>& kinds) {
    Subject subject{.application = {.commands = std::vector<std::string>(workers),
                                    .kinds = kinds,
                                    .servers = {{true, true, true, 0, true, true}}}};
    subject.setup.parts.emplace_back().server = server_kind("redis");
    subject.setup.client_names = program_names(workers, 0);
    return subject;
}

}  // namespace lockstep::real::verify::made_up
