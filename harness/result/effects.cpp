#include "harness/result/effects.hpp"

namespace lockstep::harness {

std::uint64_t Effects::operator[](Effect effect) const {
    const auto place = static_cast<std::size_t>(effect);
    return place < counts.size() ? counts[place] : 0;
}

void Effects::add(Effect effect, std::uint64_t count) {
    counts.resize(effect_count);
    counts.at(static_cast<std::size_t>(effect)) += count;
}

Effects& Effects::operator+=(const Effects& other) {
    for (std::size_t i = 0; i < other.counts.size(); ++i)
        add(static_cast<Effect>(i), other.counts[i]);
    return *this;
}

}  // namespace lockstep::harness
