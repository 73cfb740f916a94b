#pragma once

#include "harness/run.hpp"
#include "harness/verdict/crash_kind.hpp"
#include "properties/facts/property.hpp"

#include <string>
#include <string_view>

/// Reads the fingerprints of version 0.1.0, whose kinds were made from the words of messages.
namespace lockstep::harness {

/// Returns the identifier that has replaced a kind of version 0.1.0. Returns any other kind
/// unchanged.
std::string stable_kind(properties::PropertyId property, std::string_view kind);

/// Returns the kind that version 0.1.0 made from this evidence: its first words, without names,
/// numbers and times.
std::string kind_from_words(const Outcome& outcome, std::string_view evidence);

/// Returns the text of repro/former_fingerprints.txt.
std::string_view former_fingerprints();

}  // namespace lockstep::harness
