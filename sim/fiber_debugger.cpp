#include "sim/fiber_debugger.hpp"

#include "core/base/format.hpp"

#include <fstream>
#include <utility>

namespace lockstep::sim {
namespace {

std::function<std::vector<NamedFiber>()>& list_of_fibers() {
    thread_local std::function<std::vector<NamedFiber>()> list;
    return list;
}

}  // namespace

bool is_debugged() {
    std::ifstream status("/proc/self/status");
    for (std::string line; std::getline(status, line);)
        if (line.starts_with("TracerPid:")) return !line.ends_with("\t0");
    return false;
}

void show_fibers(std::function<std::vector<NamedFiber>()> list) {
    list_of_fibers() = std::move(list);
}

/// The gdb script calls this, so that it needs no debug information on Lockstep's types. Returns a
/// line for each fiber: the address of its saved registers, and its name.
extern "C" [[gnu::used]] const char* lockstep_fibers() {
    static std::string lines;
    lines.clear();
    if (list_of_fibers())
        for (const NamedFiber& one : list_of_fibers()())
            lines += fmt::format("{} {}\n", one.fiber->saved_registers(), one.name);
    return lines.c_str();
}

}  // namespace lockstep::sim
