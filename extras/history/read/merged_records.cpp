#include "extras/history/read/merged_records.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace lockstep::history {
namespace {

/// 365 days in nanoseconds. No test lasts longer. Files whose times are further apart do not count
/// from the same moment.
constexpr std::int64_t one_year = 31'536'000'000'000'000;

}  // namespace

MergedRecords::MergedRecords(const std::vector<HistoryFile>& files) {
    for (const HistoryFile& file : files) files_.emplace_back(file, files_.size());
}

Result<Terms> MergedRecords::begin(const Given& given) {
    for (std::size_t file = 0; file < files_.size(); ++file) {
        const bool several_clocks = given.clock_error.value_or(0) > 0;
        files_[file].assume(given.units, several_clocks);
        if (!advance(file)) return *error_;
        const bool needs_times = files_.size() > 1 || several_clocks || given.ttl.value_or(0) > 0 ||
                                 given.served_within.value_or(0) > 0;
        if (needs_times && !files_[file].has_times())
            return error_at(files_[file].record().line,
                            "':time' is missing; judge a history without times alone, and without "
                            "--ttl, --clock-error and --served-within");
    }
    for (const std::size_t file : heap_) {
        const Record& first = files_[heap_.front()].record();
        const Record& other = files_[file].record();
        if (other.time - first.time > one_year)
            return error_at(other.line,
                            fmt::format("time: these times are more than a year after those of "
                                        "{}; expected times that count from the same moment",
                                        files_[heap_.front()].name()));
    }
    return terms_of(files_, given);
}

/// At the same time, calls come before ends. Then the calls overlap, and any order explains them.
bool MergedRecords::later(std::size_t a, std::size_t b) const {
    const auto rank = [this](std::size_t file) {
        const Record& record = files_[file].record();
        return std::tuple(record.time, record.kind != Kind::Call, file);
    };
    return rank(a) > rank(b);
}

/// Reads the next record of the file. Returns false if a line is not valid.
bool MergedRecords::advance(std::size_t file) {
    if (files_[file].next()) {
        heap_.push_back(file);
        std::ranges::push_heap(heap_, [this](auto a, auto b) { return later(a, b); });
    }
    error_ = files_[file].error();
    return !error_;
}

const Record* MergedRecords::next() {
    if (error_ || (last_ && !advance(*last_)) || heap_.empty()) return nullptr;
    std::ranges::pop_heap(heap_, [this](auto a, auto b) { return later(a, b); });
    last_ = heap_.back();
    heap_.pop_back();
    const Record& record = files_[*last_].record();
    // A line about a fault names the process that was hit, and was written by another one.
    const bool any_name = files_.size() == 1 || record.op == Op::Fault;
    return any_name || has_own_name(record) ? &record : nullptr;
}

bool MergedRecords::has_own_name(const Record& record) {
    const std::uint32_t process = processes_.number_of(record.process);
    if (process == files_of_.size()) files_of_.emplace_back();
    std::vector<std::size_t>& files = files_of_[process];
    const std::size_t file = file_of(record.line);
    if (!files.empty() && files.back() == file) return true;
    if (!std::ranges::contains(files, file)) {
        files.push_back(file);
        return true;
    }
    error_ = error_at(record.line,
                      fmt::format("process {} has lines in {} at the same time; expected another "
                                  "name for each process",
                                  record.process, files_[files.back()].name()));
    return false;
}

Error MergedRecords::error_at(std::uint64_t line, std::string message) const {
    const auto number = std::min<std::uint64_t>(number_in_file(line), INT32_MAX);
    return {std::move(message), files_[file_of(line)].name(), static_cast<int>(number)};
}

std::vector<Warning> MergedRecords::warnings() const {
    std::vector<Warning> all;
    for (const RecordSource& file : files_) all.append_range(file.warnings());
    return all;
}

std::uint64_t MergedRecords::lines() const {
    std::uint64_t sum = 0;
    for (const RecordSource& file : files_) sum += file.lines();
    return sum;
}

std::uint64_t MergedRecords::bytes() const {
    std::uint64_t sum = 0;
    for (const RecordSource& file : files_) sum += file.bytes();
    return sum;
}

}  // namespace lockstep::history
