#pragma once

#include "scenarios/format/scenario.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Parses single values, with integer arithmetic only. If the text is invalid, `parse` does not
/// change `to`.
namespace lockstep::scenario {

/// The error says what was expected.
using Parsed = std::expected<void, std::string>;

Parsed parse(std::string_view text, Duration& to);       ///< `1.5s`, `-20ms`; not `forever`
Parsed parse(std::string_view text, DurationRange& to);  ///< `2s..5s` or one duration
Parsed parse(std::string_view text, Ppm& to);            ///< `1%`, `-0.25%`, `200ppm`
/// If the number is too large, sets `to` to the largest possible number. `check` refuses this
/// number, because it is above every limit.
Parsed parse(std::string_view text, std::uint32_t& to);
Parsed parse(std::string_view text, std::uint64_t& to);
Parsed parse(std::string_view text, CountRange& to);  ///< `5..1000` or one number
/// Corrects an error message about a number that was too large to store. The message contains the
/// largest possible number. This function replaces it by the number that was written.
std::string as_written(std::string message, std::string_view text);
Parsed parse(std::string_view text, bool& to);
Parsed parse(std::string_view text, Fencing& to);
Parsed parse(std::string_view text, LinkChoice& to);
Parsed parse(std::string_view text, Switch& to);
Parsed parse(std::string_view text, WorkloadKind& to);
Parsed parse(std::string_view text, Mistake& to);
Parsed parse(std::string_view text, ResourceKind& to);
Parsed parse(std::string_view text, Budget& to);
Parsed parse(std::string_view text, OperationKind& to);
Parsed parse(std::string_view text, sim::FaultKind& to);
Parsed parse(std::string_view text, sim::Direction& to);
Parsed parse(std::string_view text, sim::ClockMode& to);

std::string text_of(LinkChoice v);
std::string text_of(Switch v);
std::string text_of(WorkloadKind v);
std::string text_of(Mistake v);
std::string text_of(ResourceKind v);
std::string text_of(Budget v);
std::string text_of(OperationKind v);
std::string text_of(sim::Direction v);
std::string text_of(sim::ClockMode v);

/// Turns a name into an aim: a role, a drawn aim such as `any-server`, `trigger`, a group such as
/// `servers` or `zone-2`, or a process.
sim::Aim aim_of(std::string_view name);

std::vector<std::string> split(std::string_view list);

}  // namespace lockstep::scenario
