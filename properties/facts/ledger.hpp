#pragma once

#include "properties/facts/property.hpp"
#include "properties/facts/setup.hpp"

#include <array>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::properties {

/// Which assumptions were broken in this run, by which kind of process, and when first.
class Assumptions {
public:
    void broken(const Stamp& stamp, Need need);
    /// Returns the first of these needs that was broken at the stamp or before. Returns
    /// std::nullopt if there is none.
    std::optional<Need> broken_by(const Stamp& stamp, const std::vector<Need>& needs) const;
    /// True if any of the needs was ever broken.
    bool any_broken(const std::vector<Need>& needs) const;

private:
    struct Break {
        Need need;
        Stamp since;
    };
    std::vector<Break> breaks_;
};

/// Records the checks and violations of each property, and which assumptions were broken before.
class Ledger {
public:
    Ledger();

    /// Counts one check: the property compared something that could have been wrong.
    void checked(PropertyId id) { ++entries_[index(id)].checks; }
    /// Records a violation of the property. `evidence()` returns the sentence that explains it. It
    /// is called only if the violation could become the one that decides the verdict. `kind`
    /// becomes Violation::kind, and what `evidence()` passes to cite() becomes Violation::mentions.
    template <class Evidence>
    void object(PropertyId id, const char* kind, const Stamp& stamp, Evidence&& evidence) {
        record(id, kind, stamp, std::ref(evidence));
    }
    /// The same for a promise that holds even if the disks of servers lose or damage data.
    void object_despite_disks(PropertyId id, const char* kind, const Stamp& stamp,
                              const std::function<std::string()>& evidence);
    /// True if the property was violated, with or without an excuse.
    bool objected(PropertyId id) const { return entries_[index(id)].violations > 0; }
    /// The checks of this property prove nothing in this run. Its verdict is "not exercised",
    /// unless it was violated.
    void forgo(PropertyId id) { entries_[index(id)].forgone = true; }
    void broken(const Stamp& stamp, Need need) { assumptions_.broken(stamp, need); }

    /// The verdicts follow from the broken assumptions alone.
    std::vector<Report> reports() const;
    std::uint64_t violations() const { return violations_; }

private:
    struct Entry {
        std::uint64_t checks = 0;
        std::uint64_t violations = 0;
        bool forgone = false;
        std::vector<Violation> kept;
        std::vector<Need> needs;
    };
    static constexpr std::size_t index(PropertyId id) { return static_cast<std::size_t>(id); }
    void record(PropertyId id, const char* kind, const Stamp& stamp,
                const std::function<std::string()>& evidence);

    std::array<Entry, property_count> entries_;
    Assumptions assumptions_;
    std::uint64_t violations_ = 0;
};

}  // namespace lockstep::properties
