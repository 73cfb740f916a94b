#pragma once

#include "tests/properties/story.hpp"

#include <functional>
#include <map>
#include <string>

namespace lockstep::properties::test {

/// Two runs for one property.
struct Pair {
    std::function<void(Story&)> breaks;
    std::function<void(Story&)> keeps;  ///< and gives the property something to check
    std::string evidence;               ///< what the sentence must say
    Setup setup = cast();
};
using Pairs = std::map<PropertyId, Pair>;

/// Everybody is up, n1 leads term 1, and alice has a session (service_pairs.cpp).
void all_up(Story& story);
/// Those of how the service as a whole treats its clients.
Pairs service_pairs();
/// Those of what is configured to last so long.
Pairs time_pairs();
/// Those of effort in proportion, and of what a steady majority owes.
Pairs effort_pairs();
/// Those of groups whose members change.
Pairs member_pairs();

/// A lock delay, a longest hold and a checkpoint interval of a second each.
Setup with_options();
/// Alice has session 5 from second 1 on.
void has_session(Story& story);
/// Server n1 leads term 1, and has applied the first entry of it.
void serves(Story& story);
/// Leader n1 appends entry `index` and applies it in the same instant.
void does(Story& story, std::uint64_t index);

}  // namespace lockstep::properties::test
