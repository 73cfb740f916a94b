#include "harness/engine/crash_trap.hpp"

#include <cerrno>
#include <cinttypes>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <link.h>
#include <new>
#include <span>
#include <string>
#include <string_view>
#include <sys/mman.h>
#include <sys/resource.h>
#include <ucontext.h>
#include <unistd.h>
#include <unwind.h>
#include <utility>

// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming,performance-no-int-to-ptr)

/// Null unless the program is linked with a sanitizer.
extern "C" [[gnu::weak]] void __sanitizer_set_death_callback(void (*callback)());

namespace lockstep::harness {
namespace {

constexpr std::array fatal_signals{SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, SIGTRAP, SIGSYS};

/// Signal handlers have no arguments, so this state is global.
struct Armed {
    CrashRecord* record = nullptr;
    pid_t process = 0;
    const std::function<RunPosition()>* position = nullptr;
    bool has_handlers = false;
    std::array<struct sigaction, NSIG> before{};
};

Armed& armed() {
    static Armed state;
    return state;
}

/// Returns null in a process that the tested code has forked, and after the first crash.
CrashRecord* open_record() {
    CrashRecord* record = armed().record;
    return record != nullptr && !record->caught && armed().process == ::getpid() ? record : nullptr;
}

void copy_text(std::string_view text, std::span<char> to) {
    to[text.copy(to.data(), to.size() - 1)] = '\0';
}

std::string_view without_folder(std::string_view path) {
    return path.substr(path.rfind('/') + 1);
}

struct StackWalk {
    CrashRecord* record;
    std::uintptr_t first;  ///< the frames before this address are those of the trap
    bool begun = false;
};

_Unwind_Reason_Code add_frame(_Unwind_Context* context, void* argument) {
    auto& walk = *static_cast<StackWalk*>(argument);
    CrashRecord& record = *walk.record;
    const std::uintptr_t address = _Unwind_GetIP(context);
    if (!walk.begun) {
        walk.begun = address == walk.first;
        if (walk.begun) record.frames[0].function = _Unwind_GetRegionStart(context);
        return _URC_NO_REASON;
    }
    if (address == 0 || record.depth == record.frames.size()) return _URC_END_OF_STACK;
    // A return address may belong to the next line, or even to the next function.
    record.frames[record.depth] = {address - 1, _Unwind_GetRegionStart(context),
                                   module_at(address - 1)};
    ++record.depth;
    return _URC_NO_REASON;
}

/// Walks the stack last, because a damaged stack can end the process on the way.
void record_crash(CrashRecord& record, std::uintptr_t address) {
    record.caught = true;
    if (armed().position != nullptr) record.position = (*armed().position)();
    record.frames[0] = {address, 0, module_at(address)};
    record.depth = 1;
    StackWalk walk{&record, address};
    _Unwind_Backtrace(add_frame, &walk);
}

[[gnu::noinline]] void record_exit() {
    if (CrashRecord* record = open_record())
        record_crash(*record, reinterpret_cast<std::uintptr_t>(__builtin_return_address(0)));
}

struct Registers {
    std::uintptr_t address = 0;
    std::uintptr_t stack = 0;
};

/// After a call through a bad pointer, no unwinder can find the caller. So this function undoes
/// such a call in `machine`.
Registers registers_of([[maybe_unused]] mcontext_t& machine,
                       [[maybe_unused]] std::uintptr_t fault) {
#if defined(__x86_64__)
    greg_t& address = machine.gregs[REG_RIP];
    greg_t& stack = machine.gregs[REG_RSP];
    if (static_cast<std::uintptr_t>(address) == fault) {
        address = *reinterpret_cast<const greg_t*>(stack) - 1;
        stack += sizeof(greg_t);
    }
    return {static_cast<std::uintptr_t>(address), static_cast<std::uintptr_t>(stack)};
#elif defined(__aarch64__)
    if (machine.pc == fault) machine.pc = machine.regs[30] - 4;
    return {machine.pc, machine.sp};
#else
    return {};
#endif
}

bool overflowed(std::uintptr_t stack, std::uintptr_t fault) {
    constexpr std::uintptr_t below_pointer = 4'096;  // pushes, calls and the red zone
    if (stack == 0) return false;
    if (fault < stack && stack - fault <= below_pointer) return true;
    // access() tells without a second fault whether the stack pointer has left the stack.
    return ::access(reinterpret_cast<const char*>(stack), F_OK) != 0 && errno == EFAULT;
}

void on_fatal_signal(int signal, siginfo_t* info, void* context) {
    const bool sent = info->si_code <= 0;
    if (CrashRecord* record = open_record()) {
        record->signal = signal;
        mcontext_t& machine = static_cast<ucontext_t*>(context)->uc_mcontext;
        const mcontext_t original = machine;
        const bool bad_access = signal == SIGSEGV && !sent;
        const auto fault =
            bad_access ? reinterpret_cast<std::uintptr_t>(info->si_addr) : UINTPTR_MAX;
        const Registers registers = registers_of(machine, fault);
        record->stack_overflow = bad_access && overflowed(registers.stack, fault);
        record_crash(*record, registers.address);
        machine = original;
    }
    // The previous handler may be a sanitizer's, which has more to tell. A faulting instruction
    // runs again after this function, and raises the signal by itself.
    ::sigaction(signal, &armed().before[static_cast<std::size_t>(signal)], nullptr);
    if (sent || signal == SIGTRAP || signal == SIGSYS) ::raise(signal);
}

/// A container that grows asks for at most twice as much as the process has ever used.
bool has_plenty_of_memory() {
    rusage usage{};
    ::getrusage(RUSAGE_SELF, &usage);
    const std::size_t plenty =
        (static_cast<std::size_t>(usage.ru_maxrss) << 10) * 4 + (std::size_t{256} << 20);
    void* spare =
        ::mmap(nullptr, plenty, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    return spare != MAP_FAILED && ::munmap(spare, plenty) == 0;
}

void install_handlers() {
    // A stack that has overflowed has no room for the handler.
    static std::array<std::byte, std::size_t{256} << 10> handler_stack;
    stack_t stack{};
    ::sigaltstack(nullptr, &stack);
    if ((stack.ss_flags & SS_DISABLE) != 0) {
        stack = {};
        stack.ss_sp = handler_stack.data();
        stack.ss_size = handler_stack.size();
        ::sigaltstack(&stack, nullptr);
    }
    struct sigaction action{};
    action.sa_sigaction = on_fatal_signal;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK;
    sigemptyset(&action.sa_mask);
    for (const int signal : fatal_signals)
        ::sigaction(signal, &action, &armed().before[static_cast<std::size_t>(signal)]);
    std::atexit(record_exit);
    // The exception could pass for a failure of the tested code, or end the process in a
    // destructor.
    std::set_new_handler([] {
        is_lack_of_memory(std::bad_alloc());
        throw std::bad_alloc();
    });
    if (__sanitizer_set_death_callback != nullptr) __sanitizer_set_death_callback(record_exit);
}

}  // namespace

OutOfMemory::OutOfMemory(const char* scenario, std::uint64_t seed) noexcept {
    std::snprintf(text_.data(), text_.size(), "out of memory in seed %" PRIu64 " of %s", seed,
                  scenario);
}

bool is_lack_of_memory(const std::exception& failure) {
    if (dynamic_cast<const std::bad_alloc*>(&failure) == nullptr) return false;
    if (dynamic_cast<const OutOfMemory*>(&failure) == nullptr && has_plenty_of_memory())
        return false;
    if (CrashRecord* record = open_record()) {
        record->out_of_memory = true;
        std::_Exit(EXIT_FAILURE);
    }
    return true;
}

std::uint64_t kills_for_memory() {
    std::ifstream counters("/proc/vmstat");
    std::uint64_t count = 0;
    for (std::string name; counters >> name >> count;)
        if (name == "oom_kill") return count;
    return 0;
}

CodeModule module_at(std::uintptr_t address) {
    struct Search {
        std::uintptr_t address;
        CodeModule found;
    } search{address, {}};
    ::dl_iterate_phdr(
        [](dl_phdr_info* module, std::size_t, void* argument) {
            auto& [wanted, found] = *static_cast<Search*>(argument);
            for (const auto& part : std::span(module->dlpi_phdr, module->dlpi_phnum)) {
                const std::uintptr_t begin = module->dlpi_addr + part.p_vaddr;
                if (part.p_type != PT_LOAD || wanted - begin >= part.p_memsz) continue;
                found.base = module->dlpi_addr;
                copy_text(without_folder(module->dlpi_name), found.name);
                return 1;
            }
            return 0;
        },
        &search);
    return search.found;
}

CrashTrap::CrashTrap() {
    // The first walk of a stack may allocate, which a signal handler must not do.
    [[maybe_unused]] static const auto first_walk =
        _Unwind_Backtrace([](_Unwind_Context*, void*) { return _URC_END_OF_STACK; }, nullptr);
    void* memory = ::mmap(nullptr, sizeof(CrashRecord), PROT_READ | PROT_WRITE,
                          MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED) throw std::bad_alloc();
    record_ = new (memory) CrashRecord;
    record_->earlier_kills = kills_for_memory();
}

CrashTrap::~CrashTrap() {
    if (armed().record != nullptr && armed().record == record_) {
        forget_run();
        armed().record = nullptr;
    }
    ::munmap(record_, sizeof(CrashRecord));
}

void CrashTrap::arm() {
    armed().record = record_;
    armed().process = ::getpid();
    armed().position = nullptr;
    if (!std::exchange(armed().has_handlers, true)) install_handlers();
}

void CrashTrap::forget_run() {
    record_->scenario = nullptr;
    record_->position = {};
}

WatchedRun::WatchedRun(const void* scenario, const char* name, std::uint64_t seed) {
    CrashRecord* record = armed().record;
    if (record == nullptr) return;
    record->scenario = scenario;
    copy_text(name, record->name);
    record->seed = seed;
    ++record->runs;
    record->running = true;
    record->position = {};
}

WatchedRun::~WatchedRun() {
    armed().position = nullptr;
    if (armed().record != nullptr) armed().record->running = false;
}

void WatchedRun::follow(std::function<RunPosition()> position) {
    position_ = std::move(position);
    if (armed().record != nullptr) armed().position = &position_;
}

void WatchedRun::stop_following() {
    armed().position = nullptr;
    if (armed().record != nullptr) armed().record->position = position_();
}

}  // namespace lockstep::harness

/// Replaces the C library's function behind assert(), also for shared libraries. The C library only
/// prints the condition, and offers no way to read it. A program's own definition wins.
extern "C" [[gnu::weak]] void __assert_fail(const char* condition, const char* file, unsigned line,
                                            const char* function) noexcept {
    namespace harness = lockstep::harness;
    if (function == nullptr) function = "a function";
    harness::CrashRecord* record = harness::open_record();
    if (record != nullptr) {
        harness::copy_text(condition, record->condition);
        harness::copy_text(function, record->function);
        harness::copy_text(harness::without_folder(file), record->file);
        record->line = line;
    }
    // The parent reports a failure in a run. Shrinking would print it hundreds of times.
    if (record == nullptr || !record->running)
        std::fprintf(stderr, "%s: %s:%u: %s: Assertion `%s' failed.\n",
                     program_invocation_short_name, file, line, function, condition);
    std::abort();
}

// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming,performance-no-int-to-ptr)
