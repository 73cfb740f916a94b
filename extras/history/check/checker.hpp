#pragma once

#include "extras/history/check/clocks.hpp"
#include "extras/history/check/floor.hpp"
#include "extras/history/check/leases.hpp"
#include "extras/history/check/linearity.hpp"
#include "extras/history/check/listener.hpp"
#include "extras/history/check/outages.hpp"
#include "extras/history/check/resources.hpp"
#include "extras/history/check/unit_check.hpp"
#include "extras/history/check/waits.hpp"
#include "extras/history/read/findings.hpp"
#include "extras/history/read/numbering.hpp"
#include "extras/history/read/terms.hpp"
#include "harness/history/record.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::history {

/// Judges a history line by line. Keeps in memory only the open calls, the names, and a few numbers
/// for each name.
class Checker {
public:
    explicit Checker(const Terms& terms);
    Checker(const Checker&) = delete;
    Checker& operator=(const Checker&) = delete;

    /// Tells the listener what the lines mean. Call this before the first line.
    void tell(Listener& listener);

    /// Judges the next line. Returns false if the line contradicts earlier lines in a way that no
    /// service can cause. Then the history itself is wrong, and `problem` gives the reason.
    bool on(const Record& record);
    const std::string& problem() const { return problem_; }

    /// Packs the state of locks and resources if more than `most` are unpacked. This changes no
    /// verdict. `on` calls it as needed.
    void pack(std::size_t most);

    /// Ends the history and returns the findings. Call this once.
    std::vector<Finding> finish();
    /// Complete after `finish`.
    const std::vector<Warning>& warnings() const { return findings_.warnings(); }
    /// True if acquires have ended, and none with a grant.
    bool all_acquires_failed() const { return waits_.any_failure() && !waits_.any_grant(); }

    std::vector<UnitDoubt> unit_doubts() const { return units_.doubts(); }

    /// Proof that the times come from several clocks, if there is any.
    const std::optional<ClockDifference>& clock_difference() const { return clocks_.difference(); }

    std::uint64_t operations() const { return operations_; }
    const Numbering& processes() const { return process_names_; }
    const Numbering& locks() const { return lock_names_; }
    const Numbering& resources() const { return resource_names_; }
    std::uint64_t open_calls() const;
    std::int64_t first_time() const { return first_; }
    std::int64_t last_time() const { return now_; }

private:
    struct Process {
        std::vector<std::uint64_t> hashes;  ///< hashes of the ids of `calls`, in the same order
        std::vector<OpenCall> calls;
        /// It has written `lost` as a call, so a later `lost` of type `ok` is no new loss.
        bool calls_lost = false;
        bool had_grant_without_session = false;
    };

    bool in_order(const Record& record);
    void fault(const Record& record);
    bool call(const Record& record, std::uint32_t process);
    bool end(const Record& record, std::uint32_t process);
    bool names_lock_like_others(const OpenCall& open);
    bool find(const Record& record, const Process& process, std::size_t& position);
    bool merge(const Record& record, OpenCall& open);
    void begin(OpenCall& open, std::string_view resource);
    void finish_call(const Record& record, OpenCall& open);
    bool refuse(std::string problem);
    void explain_idle(std::vector<Finding>& findings) const;

    const Terms terms_;
    Findings findings_;
    Numbering process_names_;
    Numbering lock_names_;
    Numbering resource_names_;
    std::vector<Process> processes_;
    Outages outages_;
    Leases leases_;
    Waits waits_;
    Resources resources_;
    Clocks clocks_;
    Linearity linearity_;
    UnitCheck units_{terms_};
    Listener* listener_ = nullptr;
    std::uint64_t last_line_ = 0;
    std::uint64_t operations_ = 0;
    std::uint64_t seen_ops_ = 0;       ///< one bit for each kind of operation
    std::optional<bool> names_locks_;  ///< whether the first call about a lock named it
    std::int64_t first_ = -1;
    std::int64_t now_ = 0;  ///< the latest timestamp so far
    std::string problem_;
};

}  // namespace lockstep::history
