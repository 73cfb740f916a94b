#pragma once

// The build includes this header in each source file of core/.

// The core keeps neither a list of probes nor counters. A program that counts them defines these
// two functions (tools/gate/probes.cpp). In others, such as lockstepd, they are null.

/// Returns the probe's number, from 1.
extern "C" [[gnu::weak]] unsigned lockstep_probe_declare(const char* file, int line,
                                                         const char* text);
extern "C" [[gnu::weak]] void lockstep_probe_reach(unsigned number);

namespace lockstep::probe {

inline unsigned declare(const char* file, int line, const char* text) noexcept {
    return lockstep_probe_declare == nullptr ? 0 : lockstep_probe_declare(file, line, text);
}

/// This is initialised before main(), so a probe is declared even if its function never runs.
template <class Site>
inline const unsigned number = Site::declare();

template <class Site>
constexpr void reach() {
    if (!__builtin_is_constant_evaluated() && number<Site> != 0) lockstep_probe_reach(number<Site>);
}

}  // namespace lockstep::probe

/// Says that `condition` should be true here in some runs, and names that state. The gate counts
/// these runs. Every program evaluates the condition, so keep it cheap and free of side effects.
#define LOCKSTEP_SOMETIMES(condition, text)                                  \
    do {                                                                     \
        struct LockstepProbe {                                               \
            static unsigned declare() noexcept {                             \
                return ::lockstep::probe::declare(__FILE__, __LINE__, text); \
            }                                                                \
        };                                                                   \
        if (condition) [[unlikely]]                                          \
            ::lockstep::probe::reach<LockstepProbe>();                       \
    } while (false)
