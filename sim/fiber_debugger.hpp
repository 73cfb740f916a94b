#pragma once

#include "sim/fiber.hpp"

#include <functional>
#include <string>
#include <vector>

namespace lockstep::sim {

bool is_debugged();

struct NamedFiber {
    const Fiber* fiber;
    std::string name;
};
/// `lockstep-fibers` of script/gdb/lockstep.py shows what this function lists. It may be empty.
void show_fibers(std::function<std::vector<NamedFiber>()> list);

}  // namespace lockstep::sim
