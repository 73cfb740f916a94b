#include "support/input/zones.hpp"

#include "core/base/strings.hpp"
#include "support/input/words.hpp"

#include <array>
#include <string>
#include <utility>

namespace lockstep::input {

std::optional<Duration> zone_named(std::string_view name) {
    // By minutes. IST is missing, because India, Ireland and Israel all use it.
    static constexpr std::array<std::pair<int, std::string_view>, 21> zones{{
        {0, "z utc gmt wet"},
        {60, "cet bst west met"},
        {120, "cest eet mest sast"},
        {180, "eest msk"},
        {480, "awst hkt sgt"},
        {540, "jst kst"},
        {570, "acst"},
        {600, "aest"},
        {630, "acdt"},
        {660, "aedt"},
        {720, "nzst"},
        {780, "nzdt"},
        {-150, "ndt"},
        {-180, "adt"},
        {-210, "nst"},
        {-240, "edt ast"},
        {-300, "est cdt"},
        {-360, "cst mdt"},
        {-420, "mst pdt"},
        {-480, "pst akdt"},
        {-540, "akst"},
    }};
    const std::string lower = in_lower_case(name);
    for (auto [minutes, names] : zones)
        while (!names.empty())
            if (take_word(names) == lower) return seconds(60) * minutes;
    return std::nullopt;
}

}  // namespace lockstep::input
