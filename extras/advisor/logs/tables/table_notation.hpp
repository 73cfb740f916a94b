#pragma once

#include "extras/advisor/logs/series/read.hpp"
#include "extras/advisor/logs/series/sink.hpp"
#include "extras/advisor/logs/series/table_lengths.hpp"
#include "extras/advisor/logs/series/table_times.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace lockstep::logs::table {

/// A choice between two ways to write a value. Fields that fit only one way decide it.
struct Evidence {
    bool given = false;           ///< an option has decided
    std::array<bool, 2> shown{};  ///< by way: some field fits only this way
    std::string doubtful;         ///< the first field that has another value in each way
    std::uint64_t doubtful_line = 0;

    bool decided() const { return shown[0] != shown[1]; }
    /// Returns the way in which to read a field, or std::nullopt if later fields must decide.
    std::optional<std::size_t> weigh(std::array<bool, 2> fits, bool same, std::string_view field,
                                     std::uint64_t line);
};

/// Decides for a whole table what "18,400" and "01/02/2026" mean.
class Notation {
public:
    template <class Value>
    struct Read {
        std::optional<Value> value;  ///< std::nullopt: the field cannot be read
        bool later = false;          ///< read the field again after settle()
    };

    Notation(const ReadOptions& options, char separator);

    /// `field` must be folded. See parse_length() for `unit`.
    Read<Length> length(std::string_view field, std::int64_t unit, std::uint64_t line);
    Read<WallTime> time(std::string_view field, std::uint64_t line);
    /// Reads a time that counts from any start, as if that start were in 1970.
    Read<WallTime> time_since_start(std::string_view field, std::int64_t unit, std::uint64_t line);
    /// Call it after the last row. Refuses the file if a field is still ambiguous.
    void settle(Sink& sink);

private:
    void guess_decimal_mark(Sink& sink);

    char separator_;
    Evidence marks_;                       ///< decimal point, decimal comma
    Evidence dates_;                       ///< day first, month first
    std::set<std::int64_t> whole_units_;   ///< units of fields without any mark
    std::set<std::int64_t> marked_units_;  ///< units of doubtful fields
    std::set<char> doubtful_marks_;
    bool dotted_dates_ = false;  ///< as in 01.03.2026
    bool ends_in_zero_ = false;  ///< a doubtful number does
};

}  // namespace lockstep::logs::table
