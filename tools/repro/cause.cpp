#include "tools/repro/cause.hpp"

#include "core/base/format.hpp"
#include "properties/facts/property.hpp"

#include <array>
#include <cstddef>

namespace lockstep::repro {
namespace {

using Trouble = Cause::Trouble;

/// In the order of Trouble.
constexpr std::array<std::string_view, 6> names{"no-fault", "delay", "failover",
                                                "restart",  "clock", "disk"};
constexpr std::array owners{sim::ProcessKind::Server, sim::ProcessKind::Client,
                            sim::ProcessKind::Resource};

}  // namespace

std::string to_string(const Cause& cause) {
    const std::string name(names.at(static_cast<std::size_t>(cause.trouble)));
    return cause.whose ? fmt::format("{}-{}", properties::to_string(*cause.whose), name) : name;
}

std::optional<Cause> parse_cause(std::string_view text) {
    for (std::size_t i = 0; i < names.size(); ++i) {
        const auto trouble = static_cast<Trouble>(i);
        if (!has_owner(trouble) && names.at(i) == text) return Cause{trouble};
        for (const sim::ProcessKind owner : owners)
            if (const Cause cause{trouble, owner}; has_owner(trouble) && to_string(cause) == text)
                return cause;
    }
    return std::nullopt;
}

std::string meaning(const Cause& cause) {
    const std::string_view owner = cause.whose ? properties::to_string(*cause.whose) : "process";
    switch (cause.trouble) {
        case Trouble::None:
            return "it fails without faults, too";
        case Trouble::Delay:
            return "something was late: a message, a process or a disk";
        case Trouble::Failover:
            return "another server became the leader";
        case Trouble::Restart:
            return fmt::format("a {} restarted and had forgotten something", owner);
        case Trouble::Clock:
            return fmt::format("the clock of a {} was wrong", owner);
        case Trouble::Disk:
            return fmt::format("the disk of a {} failed", owner);
    }
    return "";
}

}  // namespace lockstep::repro
