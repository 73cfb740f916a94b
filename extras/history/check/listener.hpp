#pragma once

#include "extras/history/check/open_call.hpp"
#include "extras/history/check/overlaps.hpp"
#include "harness/history/record.hpp"

#include <cstdint>

namespace lockstep::history {

/// Learns from a Checker what the lines of a history mean. The numbers of processes, locks and
/// resources are those of the checker.
class Listener {
public:
    virtual ~Listener() = default;

    virtual void called(const OpenCall& call) = 0;
    /// The call has the fields of both its lines.
    virtual void ended(const OpenCall& call, const End& end) = 0;
    /// A line `lost`, which may name a lock, a session, or neither.
    virtual void lost(const OpenCall& said) = 0;
    virtual void fault(const Record& record) = 0;
    /// The process believed during this span that it had the lock. Comes when the end is certain,
    /// which may be later than the next lines.
    virtual void believed(std::uint32_t lock, const Span& span) = 0;
};

}  // namespace lockstep::history
