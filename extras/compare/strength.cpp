#include "extras/compare/strength.hpp"

#include "core/base/format.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "support/text/text.hpp"

namespace lockstep::compare {

std::string strength_text(Strength strength, Unit unit) {
    constexpr Strength minute = 60'000;
    constexpr Strength hour = 60 * minute;
    if (unit == Unit::Percent) return scenario::text_of(Ppm{strength * 10});
    if (strength >= hour && strength % hour == 0) return fmt::format("{} h", strength / hour);
    if (strength >= 10 * minute) return fmt::format("{} min", strength / minute);
    return text::span_text(milliseconds(strength));
}

std::vector<Strength> strengths_below(Strength limit) {
    std::vector<Strength> all;
    Strength step = 1;
    for (Strength strength = weakest; strength < limit; strength += step) {
        all.push_back(strength);
        if (strength == step * 100) step *= 10;
    }
    return all;
}

}  // namespace lockstep::compare
