#pragma once

#include "tools/repro/repro.hpp"

/// Names of release d62095c. Only the forwarding headers of cmake/headers.txt include this file.
namespace lockstep::harness {

inline bool is_foretold(const Repro& repro) {
    return is_intended(repro);
}

}  // namespace lockstep::harness
