#include "tools/adversary/scale.hpp"

#include "scenarios/plan/age.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>

namespace lockstep::adversary {
namespace {

/// Found by trying numbers. The comments give the low 32 bits of hash_bytes().
constexpr std::array names_that_collide{
    "job-205005869",    // 31135247
    "job-411790324",    // the same
    "job-429519633",    // one more
    "job-10275252630",  // all bits set
    "job-12267026626",  // the same, so the next number is zero
    "job-421116085",    // 31135247
    "job-485401701",    // one more
    "job-251278807",    // two more
    "job-445569161",    // 31135247
};

/// Characters that are easy to misread in a URL: delimiters, a false escape, and two-byte UTF-8.
constexpr const char* odd_letters = "+ %41/\xc3\xa9?&=#;x";

}  // namespace

LogIndex first_index_of(const scenario::Resolved& settings) {
    const std::uint64_t given = first_index.in(settings);
    return given > 1 ? LogIndex(given) : scenario::Age(settings).first_index();
}

scenario::Resolved at_scale(scenario::Resolved settings) {
    const auto factor = static_cast<std::int64_t>(time_scale.in(settings));
    const auto lengthen = [factor](Duration& time) {
        time = std::min(time, scenario::limits::longest / factor) * factor;
    };
    for (Duration* time :
         {&settings.ttl, &settings.renew_every, &settings.lock_delay, &settings.hold_max,
          &settings.election_min, &settings.election_max, &settings.heartbeat})
        lengthen(*time);
    if (settings.checkpoint_every) lengthen(*settings.checkpoint_every);
    if (colliding_names.in(settings))
        std::copy_n(names_that_collide.begin(),
                    std::min(names_that_collide.size(), settings.locks.size()),
                    settings.locks.begin());
    if (std::string& name = settings.locks.back(); name.size() < long_name.in(settings)) {
        name += odd_letters;
        name.resize(std::max<std::size_t>(name.size(), long_name.in(settings)), 'x');
    }
    return settings;
}

}  // namespace lockstep::adversary
