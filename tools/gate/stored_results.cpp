#include "tools/gate/stored_results.hpp"

#include "core/base/codec.hpp"
#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "harness/explore/results_file.hpp"
#include "harness/explore/summary.hpp"
#include "harness/services.hpp"
#include "support/text/paths.hpp"
#include "support/text/program_word.hpp"

#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <unistd.h>
#include <utility>

namespace lockstep::gate {
namespace {

using harness::results_file::Kind;

/// Returns the process number of an exploration that is using the directory, or zero.
pid_t explorer_in(const std::string& directory) {
    const auto path = std::filesystem::path(directory) / "lock";
    const posix::Descriptor lock(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!lock) return 0;
    struct flock other{};
    other.l_type = F_RDLCK;
    other.l_whence = SEEK_SET;
    const bool locked = ::fcntl(lock.get(), F_GETLK, &other) == 0 && other.l_type != F_UNLCK;
    return locked ? other.l_pid : 0;
}

std::vector<harness::FaultTrial> get_trials(Reader& in) {
    std::vector<harness::FaultTrial> trials;
    while (!in.done() && !in.failed())
        trials.push_back({in.text(), in.boolean() ? std::optional(in.u32()) : std::nullopt,
                          in.boolean(), in.varint(), in.varint()});
    return trials;
}

}  // namespace

Result<StoredResults> StoredResults::open(const std::string& directory) {
    StoredResults results;
    results.directory_ = directory;
    results.path_ = (std::filesystem::path(directory) / "results").string();
    if (const pid_t pid = explorer_in(directory); pid > 0)
        return Error{
            fmt::format("an exploration (process {}) is using this directory; wait until it has "
                        "ended",
                        pid),
            directory};
    results.file_ = posix::Descriptor(::open(results.path_.c_str(), O_RDONLY | O_CLOEXEC));
    const int file = results.file_.get();
    if (file < 0)
        return Error{fmt::format("cannot read the results: {}; expected a directory that `explore "
                                 "--out` has written",
                                 std::strerror(errno)),
                     results.path_};
    const int version = harness::results_file::version_of(file);
    if (version > harness::results_file::current_version)
        return Error{fmt::format("these results have format {}, but this program reads formats up "
                                 "to {}; merge them with the newer program that wrote them",
                                 version, harness::results_file::current_version),
                     results.path_};
    std::vector<std::byte> body;
    std::uint64_t at = harness::results_file::start_of_records(file);
    std::optional<harness::ExplorationIdentity> identity;
    if (at > 0 && harness::results_file::next_body(file, at, 0, body))
        identity = harness::ExplorationIdentity::parse(
            {reinterpret_cast<const char*>(body.data()), body.size()});
    if (!identity)
        return Error{
            "this is not a results file of this version of the program, or it is damaged; run "
            "`explore` again with another --out",
            results.path_};
    results.identity_ = *std::move(identity);
    // Version 2 had two layouts. Each later version has the layout of its number.
    results.layout_ = version == 2 && results.identity_.plan_epoch <= 2
                          ? harness::ResultsLayout::First
                          : static_cast<harness::ResultsLayout>(version - 1);
    results.salt_ = hash_bytes(body);
    results.begin_ = at;
    results.subjects_.resize(results.identity_.scenarios.size());
    results.further_.resize(results.subjects_.size());
    results.trials_.resize(results.subjects_.size());
    results.index();
    if (!results.has_about_)
        return Error{
            "this file does not contain what the scenarios demand; run `explore` again with "
            "another --out",
            results.path_};
    return results;
}

void StoredResults::index() {
    const harness::SeedRange range = seeds();
    std::vector<std::byte> body;
    std::uint64_t at = begin_;
    for (std::uint64_t start = at; harness::results_file::next_body(file_.get(), at, salt_, body);
         start = at) {
        Reader in(body);
        const auto kind = static_cast<Kind>(in.u8());
        if (kind < Kind::Further) out_of_time_ = kind == Kind::OutOfTime;
        if (kind == Kind::About) {
            auto about = harness::decode_about(std::span(body).subspan(1), layout_);
            has_about_ = about.has_value() && about->demands.size() == subjects_.size();
            if (has_about_) about_ = *std::move(about);
        } else if (kind == Kind::Outcome) {
            const std::uint64_t subject = in.varint();
            const std::uint64_t seed = in.u64();
            const bool ours = !in.failed() && subject < subjects_.size() && seed >= range.first &&
                              seed - range.first < range.count;
            // If there are two records of one seed, the first one counts. A continued exploration
            // does the same.
            if (ours) subjects_[static_cast<std::size_t>(subject)].emplace(seed, start);
        } else if (kind == Kind::Further) {
            if (const std::uint64_t subject = in.varint(); subject < further_.size())
                further_[subject].emplace(in.u64(), start);
        } else if (kind == Kind::Trials) {
            if (const std::uint64_t subject = in.varint(); subject < trials_.size())
                trials_[subject] = get_trials(in);
        } else {
            elapsed_ += std::chrono::milliseconds(in.varint());
        }
    }
}

harness::SeedRange StoredResults::seeds() const {
    const harness::SeedRange all{identity_.first_seed, identity_.seeds};
    return identity_.shard ? harness::part_of(*identity_.shard, all) : all;
}

std::uint64_t StoredResults::finished() const {
    std::uint64_t sum = 0;
    for (const auto& seeds : subjects_) sum += seeds.size();
    return sum;
}

bool StoredResults::replay(
    std::size_t subject,
    const std::function<void(const harness::Outcome&, bool)>& on_outcome) const {
    std::vector<std::byte> body;
    for (const bool is_further : {false, true})
        for (const auto& [seed, place] : (is_further ? further_ : subjects_).at(subject)) {
            std::uint64_t at = place;
            if (!harness::results_file::next_body(file_.get(), at, salt_, body)) return false;
            Reader in(body);
            in.u8();
            in.varint();
            harness::Outcome outcome;
            if (!harness::decode_summary(std::span(body).last(in.left()), outcome, layout_))
                return false;
            on_outcome(outcome, is_further);
        }
    return true;
}

std::string StoredResults::command_that_finishes() const {
    std::string command = text::program_word(harness::program_name()) + " explore";
    if (!about_.whole_catalogue)
        for (const auto& repeat : about_.repeats)
            command += " " + text::shell_path(repeat.scenario);
    if (identity_.first_seed != 1) command += fmt::format(" --first-seed {}", identity_.first_seed);
    command += fmt::format(" --seeds {}", identity_.seeds);
    if (!about_.repeats.empty())
        for (const auto& set : about_.repeats.front().sets)
            command += " --set " + text::shell_word(set);
    // --out named the parent folder: each shard has its own folder inside it.
    std::filesystem::path out = directory_;
    if (!out.has_filename()) out = out.parent_path();
    if (identity_.shard) {
        command += " --shard " + harness::to_string(*identity_.shard);
        if (out.filename() == harness::folder_of(*identity_.shard)) out = out.parent_path();
    }
    return command + " --out " + text::shell_path(out.empty() ? "." : out.string());
}

}  // namespace lockstep::gate
