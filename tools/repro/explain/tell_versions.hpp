#pragma once

#include "tools/repro/explain/chronicle.hpp"
#include "tools/repro/explain/explanation.hpp"
#include "tools/repro/explain/phrases.hpp"

#include <string>

namespace lockstep::repro {

/// If two versions had run before the failure, the code that fails may be right. Then this sets the
/// cause to `facts`, followed by what was misread, and by each process's version at the decisive
/// step. `facts` must blame no code. Does nothing for other runs.
void tell_versions(const Chronicle& log, const Phrases& words, const scenario::Resolved& settings,
                   const std::string& facts, Explanation& out);

}  // namespace lockstep::repro
