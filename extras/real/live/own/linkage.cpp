#include "extras/real/live/own/linkage.hpp"

namespace lockstep::real::live {

bool clients_are_elsewhere() {
#ifdef LOCKSTEP_CLIENTS_ELSEWHERE
    return true;
#else
    return false;
#endif
}

}  // namespace lockstep::real::live
