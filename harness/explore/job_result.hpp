#pragma once

#include "harness/result/outcome.hpp"
#include "support/text/packed.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

namespace lockstep::harness {

/// What a worker process returns for one job. T must be a type that packed() can carry.
template <class T>
struct JobResult {
    std::optional<T> value = {};  ///< absent if the job threw, ended its process, or was stopped
    /// The run that the job reports beside its value, if any. Without a value, it says how the job
    /// has ended. Only its RunResult reaches the parent.
    Outcome run = {};
};

using PackedResult = JobResult<std::string>;
using RunJob = std::function<PackedResult(std::size_t subject, std::uint64_t seed)>;

/// A job may return a JobResult<T>, or just a T.
template <class T>
PackedResult pack_result(JobResult<T> result) {
    if (!result.value) return {std::nullopt, std::move(result.run)};
    return {packed(*std::move(result.value)), std::move(result.run)};
}
template <class T>
PackedResult pack_result(T value) {
    return {packed(std::move(value))};
}

template <class T>
JobResult<T> unpack_result(PackedResult result) {
    if (!result.value) return {std::nullopt, std::move(result.run)};
    return {unpacked<T>(*result.value), std::move(result.run)};
}

}  // namespace lockstep::harness
