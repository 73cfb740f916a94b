#include "core/events/event_lines.hpp"

#include "core/base/format.hpp"

#include <string>
#include <variant>

namespace lockstep::events {
namespace {

void append_field(std::string& text, std::string_view name, std::uint64_t value) {
    text.append(" ").append(name).append("=").append(std::to_string(value));
}

}  // namespace

void append_heading(std::string& text, const Life& life) {
    text += fmt::format("\n{} {} cluster={} member={} life={} groups={} .\n", event_lines_magic,
                        event_lines_version, life.cluster, life.member.value, life.began.ns,
                        life.groups);
}

void append_line(std::string& text, const Life& life, LocalTime at, std::uint32_t group,
                 const Event& event) {
    text += fmt::format("{} {} {} {} {}", at.ns, life.member.value, life.began.ns, group,
                        kind_name(event.index()));
    const auto append = [&text](const char* name, const auto& field) {
        append_field(text, name, word_of(field));
    };
    std::visit([&append](const auto& fields) { fields.visit(append); }, event);
    text += " .\n";
}

}  // namespace lockstep::events
