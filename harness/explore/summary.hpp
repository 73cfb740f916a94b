#pragma once

#include "core/base/codec.hpp"
#include "core/base/result.hpp"
#include "harness/explore/results_layout.hpp"
#include "harness/run.hpp"

namespace lockstep::harness {

/// Encodes an outcome that a worker process sends to its parent. Leaves out the log, the names, and
/// the marks that were not reached.
void encode_summary(const Outcome& outcome, Writer& out);
/// Returns false if `encode_summary` did not write these bytes.
bool decode_summary(std::span<const std::byte> bytes, Outcome& outcome,
                    ResultsLayout layout = current_layout);

}  // namespace lockstep::harness
