#pragma once

#include "harness/run.hpp"
#include "properties/facts/property.hpp"

#include <optional>
#include <string>
#include <string_view>

/// Keeps the meaning of the fingerprints that earlier releases stored. Version 0.1.0 made their
/// kinds from the words of messages, and some kinds were split later.
namespace lockstep::repro {

/// Returns the identifier that has replaced a kind of version 0.1.0. Returns any other kind
/// unchanged.
std::string stable_kind(properties::PropertyId property, std::string_view kind);

/// Returns the kind that version 0.1.0 made from this evidence: its first words, without names,
/// numbers and times.
std::string kind_from_words(const harness::Outcome& outcome, std::string_view evidence);

/// True if the kind `named` was split, and `found` is one of its parts. A crash and a run that got
/// stuck have no property.
bool was_split_into(std::optional<properties::PropertyId> property, std::string_view named,
                    std::string_view found);

/// Returns the text of fingerprints.txt.
std::string_view former_fingerprints();

}  // namespace lockstep::repro
