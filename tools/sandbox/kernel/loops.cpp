#include "tools/sandbox/kernel/loops.hpp"

#include "core/base/hash.hpp"
#include "support/posix/descriptor.hpp"

#include <algorithm>
#include <csignal>
#include <fcntl.h>
#include <fstream>
#include <span>
#include <sys/ptrace.h>
#include <sys/wait.h>
#include <utility>
#include <vector>

namespace lockstep::sandbox {
namespace {

constexpr int most_steps = 2'000;

std::uint64_t hash_text(std::string_view text, std::uint64_t seed) {
    return hash_bytes(std::as_bytes(std::span(text)), seed);
}

/// Hashes the instruction pointer and the general registers.
std::uint64_t state_of(Tracee& tracee) {
    tracee.load_registers();
    const user_regs_struct& all = tracee.registers();
    return hash_text(bytes_of(all).substr(0, offsetof(user_regs_struct, orig_rax)),
                     hash_words(all.rip, all.rsp));
}

/// Hashes all else in which a loop can count: the other registers, and the memory in use.
std::uint64_t rest_of(const Tracee& tracee) {
    user_fpregs_struct numbers{};
    ::ptrace(PTRACE_GETFPREGS, tracee.id(), nullptr, &numbers);
    std::uint64_t hash = hash_text(bytes_of(numbers), 0);
    const posix::Descriptor table(::open(tracee.proc("pagemap").c_str(), O_RDONLY | O_CLOEXEC));
    std::ifstream maps(tracee.proc("maps"));
    for (std::string line; std::getline(maps, line);) {
        if (line.compare(line.find(' '), 3, " rw") != 0) continue;
        const Address first = std::stoull(line, nullptr, 16) / page_bytes;
        const Address end = std::stoull(line.substr(line.find('-') + 1), nullptr, 16) / page_bytes;
        constexpr Address at_once = 65'536;
        constexpr std::uint64_t present = std::uint64_t{1} << 63;
        for (Address from = first; from < end; from += at_once) {
            std::vector<std::uint64_t> pages(std::min(at_once, end - from), present);
            const std::span entries = std::as_writable_bytes(std::span(pages));
            [[maybe_unused]] const ssize_t size =
                ::pread(table.get(), entries.data(), entries.size(), static_cast<off_t>(from * 8));
            for (Address i = 0; i < pages.size(); ++i) try {
                    if ((pages[i] & present) != 0)
                        hash = hash_text(tracee.bytes((from + i) * page_bytes, page_bytes), hash);
                } catch (const Errno&) {
                    break;  // beyond the end of a file
                }
        }
    }
    return hash;
}

/// Returns a status if the thread has stopped for another reason.
std::optional<int> single_step(Reaper& reaper, Thread& thread) {
    for (thread.tracee.step();;) {
        const auto status = reaper.look(thread.tracee.id(), true);
        if (!status) continue;
        if (WIFSTOPPED(*status) && *status >> 8 == SIGTRAP) return std::nullopt;
        return status;
    }
}

}  // namespace

LoopFinding find_same_loop(Reaper& reaper, Thread& thread) {
    for (int i = 0; i < most_steps; ++i) {
        if (const auto status = single_step(reaper, thread)) return {false, status};
        if (state_of(thread.tracee) == thread.loop_state) return {true};
    }
    return {};
}

LoopFinding find_loop(Reaper& reaper, Thread& thread) {
    std::vector<std::uint64_t> states;
    while (std::ssize(states) < most_steps) {
        const std::uint64_t state = state_of(thread.tracee);
        if (const auto round = std::ranges::find(states, state); round != states.end()) {
            thread.loop_state = *std::min_element(round, states.end());
            if (const LoopFinding there = find_same_loop(reaper, thread); !there.is_loop)
                return there;
            const std::uint64_t before = rest_of(thread.tracee);
            LoopFinding again = find_same_loop(reaper, thread);
            again.is_loop = again.is_loop && rest_of(thread.tracee) == before;
            return again;
        }
        states.push_back(state);
        if (const auto status = single_step(reaper, thread)) return {false, status};
    }
    return {};
}

}  // namespace lockstep::sandbox
