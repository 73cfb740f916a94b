#pragma once

#include "harness/report/batch.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

/// Sums up a batch that failed in so many ways that a report of each would bury the reader.
namespace lockstep::harness {

/// One kind of failure, in all scenarios together.
struct BatchKind {
    std::string name;  ///< as from kind_names()
    std::uint64_t runs = 0;
    /// False if each kept run had another failure before. Then this is most likely a consequence.
    bool comes_first = false;
    /// The example: of the runs in which it comes first, if any, the one with the lowest seed.
    std::size_t subject = 0;
    const Failure* example = nullptr;  ///< in the batch
};

/// Returns the kinds that come first, then the others. Within each, crashes lead, and violations
/// follow in the order of the properties.
std::vector<BatchKind> kinds_in(const Batch& batch);

/// True if the kinds are better shown by kinds_text() than run by run.
bool are_many(const std::vector<BatchKind>& kinds, const Batch& batch);

/// Returns a table with one line for each kind, and the command that reproduces the first.
std::string kinds_text(const std::vector<BatchKind>& kinds, const Batch& batch,
                       const text::Printing& how);

}  // namespace lockstep::harness
