#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace lockstep::real::verify {

/// The groups into which the search sorts its test cases. Earlier groups are more likely to find a
/// bug. docs/test-your-program.md calls the last three groups "the rest".
enum class Part : std::uint8_t {
    Likeliest,
    Infrastructure,
    Groups,
    LookAlikes,
    FurtherFaults,
    Interleavings
};
/// For JSON, in the order of Part.
inline constexpr std::array<std::string_view, 6> part_names{"likeliest",         "infrastructure",
                                                            "one-of-each-group", "look-alikes",
                                                            "further-faults",    "interleavings"};

/// How many cases were tried, and how many are known to be left. A case is one run.
struct Coverage {
    struct Count {
        std::uint64_t tried = 0;
        std::uint64_t left = 0;
    };
    std::array<Count, part_names.size()> parts{};
    /// Tried cases that prove nothing, for example because a control run has failed, too.
    std::uint64_t not_judged = 0;
    bool is_limited = false;  ///< control runs have shortened faults, or left some out
    bool is_listed = false;   ///< false: the search ended before it knew its cases
    std::uint64_t missing_shards = 0;
    std::string go_on{};  ///< the command that tries more of them

    Count& operator[](Part part) { return parts.at(static_cast<std::size_t>(part)); }
    const Count& operator[](Part part) const { return parts.at(static_cast<std::size_t>(part)); }
    /// The sums from this part on.
    Count from(Part first) const {
        Count sum;
        for (auto i = static_cast<std::size_t>(first); i < parts.size(); ++i) {
            sum.tried += parts.at(i).tried;
            sum.left += parts.at(i).left;
        }
        return sum;
    }
    Count all() const { return from(Part::Likeliest); }
};

}  // namespace lockstep::real::verify
