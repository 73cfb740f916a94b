// Takes the place of lockstep::models in the first programs of script/run.
#include "harness/built_in.hpp"

#include <vector>

std::vector<lockstep::harness::ServiceEntry> lockstep::harness::models() {
    return {};
}
