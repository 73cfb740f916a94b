#include "harness/explore/explore_store.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "harness/explore/program_hash.hpp"
#include "harness/explore/results_file.hpp"
#include "harness/explore/summary.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "support/posix/descriptor.hpp"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <optional>
#include <span>
#include <sstream>
#include <string_view>
#include <sys/stat.h>
#include <unistd.h>

namespace lockstep::harness {
namespace {

using results_file::Kind;
using results_file::magic;
using results_file::next_body;
using results_file::write_at;

std::span<const std::byte> bytes_of(std::string_view text) {
    return std::as_bytes(std::span(text));
}

Error cannot(const std::string& path, std::string_view what, int code) {
    return Error{fmt::format("{}: {}; choose another directory with --out, or use --no-out to "
                             "store nothing",
                             what, std::strerror(code)),
                 path};
}

/// Leaves a folder with the user's files alone, because git would ignore those, too.
void ignore_in_git(const std::filesystem::path& directory) {
    std::error_code code;
    if (directory.filename() != ".lockstep" && !std::filesystem::is_empty(directory, code)) return;
    const auto ignore = directory / ".gitignore";
    const int file = ::open(ignore.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (file < 0) return;
    write_at(file, bytes_of("*\n"), 0);
    ::close(file);
}

/// True if the file exists, and has something else than results that this version can read.
bool is_foreign(const std::string& path) {
    std::error_code code;
    if (!std::filesystem::exists(path, code)) return false;
    const posix::Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    return results_file::start_of_records(file.get()) == 0;
}

}  // namespace

std::string ExplorationIdentity::text() const {
    std::string out = fmt::format("build {}\nepoch {}\nfirst-seed {}\nseeds {}\n", build,
                                  plan_epoch, first_seed, seeds);
    if (shard) out += fmt::format("shard {}\n", to_string(*shard));
    for (const auto& [name, hash] : scenarios)
        out += fmt::format("scenario {} {:016x}\n", name, hash);
    return out;
}

std::optional<ExplorationIdentity> ExplorationIdentity::parse(const std::string& text) {
    ExplorationIdentity identity;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        const auto space = line.find(' ');
        if (space == std::string::npos) return std::nullopt;
        const std::string key = line.substr(0, space);
        std::istringstream rest(line.substr(space + 1));
        if (key == "build") identity.build = line.substr(space + 1);
        if (key == "epoch") rest >> identity.plan_epoch;
        if (key == "first-seed") rest >> identity.first_seed;
        if (key == "seeds") rest >> identity.seeds;
        char slash = 0;
        if (key == "shard") {
            identity.shard.emplace();
            rest >> identity.shard->index >> slash >> identity.shard->count;
        }
        // The name of a scenario may contain spaces.
        const auto last = line.rfind(' ');
        if (key == "scenario" && last > space) {
            rest.str(line.substr(last + 1));
            rest >> std::hex;
            identity.scenarios.emplace_back(line.substr(space + 1, last - space - 1), 0);
            rest >> identity.scenarios.back().second;
        }
        if (rest.fail()) return std::nullopt;
    }
    if (identity.text() != text) return std::nullopt;
    return identity;
}

std::string ExplorationIdentity::difference(const std::string& text) const {
    std::istringstream mine(this->text());
    std::istringstream theirs(text);
    for (std::string a, b; true;) {
        const bool more_mine = static_cast<bool>(std::getline(mine, a));
        const bool more_theirs = static_cast<bool>(std::getline(theirs, b));
        if (!more_mine && !more_theirs) return "";
        if (!more_mine || !more_theirs) return "the list of scenarios";
        if (a == b) continue;
        if (a.starts_with("build")) return "the program";
        if (a.starts_with("epoch")) return "the plan epoch";
        if (a.starts_with("first-seed") || a.starts_with("seeds")) return "the seeds";
        if (a.starts_with("shard") || b.starts_with("shard")) return "the part (--shard)";
        const std::string_view name = std::string_view(a).substr(0, a.rfind(' '));
        return b.starts_with(name) ? std::string(name) : "the list of scenarios";
    }
}

std::string build_id() {
    static const std::string id = hash_of_program(file_of_this_program());
    return id;
}

std::uint64_t content_hash(const scenario::Scenario& scenario) {
    return hash_bytes(bytes_of(scenario::to_toml(scenario)));
}

Result<ExploreStore::Opened> ExploreStore::open(const std::string& directory,
                                                const ExplorationIdentity& identity,
                                                std::span<const std::byte> about) {
    std::error_code code;
    std::filesystem::create_directories(directory, code);
    if (!std::filesystem::is_directory(directory))
        return cannot(directory, "cannot be used as a directory for results",
                      code ? code.value() : ENOTDIR);
    ignore_in_git(directory);
    Opened opened;
    opened.store.reset(new ExploreStore);
    ExploreStore& store = *opened.store;
    store.path_ = (std::filesystem::path(directory) / "results").string();
    store.subjects_ = identity.scenarios.size();
    if (const auto done = store.lock(directory); !done) return done.error();
    if (const auto done = store.begin(identity, about, opened); !done) return done.error();
    return opened;
}

ExploreStore::~ExploreStore() {
    if (file_ >= 0) ::close(file_);
    if (lock_ >= 0) ::close(lock_);
}

Result<void> ExploreStore::lock(const std::string& directory) {
    const auto path = std::filesystem::path(directory) / "lock";
    lock_ = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    if (lock_ < 0) return cannot(path.string(), "cannot be created", errno);
    // The lock belongs to this process. Workers do not inherit it, and the system releases it when
    // the process ends in any way.
    struct flock whole{};
    whole.l_type = F_WRLCK;
    whole.l_whence = SEEK_SET;
    if (::fcntl(lock_, F_SETLK, &whole) != 0) {
        const int why = errno;
        if (why != EACCES && why != EAGAIN) return cannot(path.string(), "cannot be locked", why);
        struct flock other{};
        other.l_type = F_WRLCK;
        other.l_whence = SEEK_SET;
        ::fcntl(lock_, F_GETLK, &other);
        return Error{fmt::format("another exploration (process {}) is using this directory; wait "
                                 "until it has ended, choose another directory with --out, or use "
                                 "--no-out to store nothing",
                                 other.l_pid),
                     directory};
    }
    return {};
}

Result<void> ExploreStore::begin(const ExplorationIdentity& identity,
                                 std::span<const std::byte> about, Opened& opened) {
    const std::string text = identity.text();
    file_ = ::open(path_.c_str(), O_RDWR | O_CLOEXEC);
    if (file_ < 0 && errno != ENOENT) return cannot(path_, "cannot be opened", errno);
    if (file_ < 0) return start_anew(text, about);
    std::vector<std::byte> body;
    salt_ = 0;
    end_ = results_file::start_of_records(file_);
    const bool ours = end_ > 0 && next_body(file_, end_, salt_, body);
    std::string why = "the existing file contains no results";
    if (ours) {
        const std::string theirs(reinterpret_cast<const char*>(body.data()), body.size());
        salt_ = hash_bytes(body);
        const std::string difference = identity.difference(theirs);
        bool complete = false;
        std::uint64_t outcomes = 0;
        const std::uint64_t first = end_;
        while (next_body(file_, end_, salt_, body)) {
            complete |= !body.empty() && body[0] == static_cast<std::byte>(Kind::Complete);
            const bool one = !body.empty() && body[0] == static_cast<std::byte>(Kind::Outcome);
            outcomes += one ? 1 : 0;
        }
        if (complete)
            why = "";  // nothing could have been continued, so no note is needed
        else if (identity.build.empty())
            why = "the program cannot read its own file to check whether it has changed";
        else if (!difference.empty())
            why = difference + " changed";
        else {
            opened.resumes = true;
            opened.note = fmt::format("continues where it stopped, after {} runs", outcomes);
            // Remove a half-written record. Otherwise it would stay between good records.
            if (::ftruncate(file_, static_cast<off_t>(end_)) != 0)
                return cannot(path_, "cannot be written", errno);
            end_ = first;
            return {};
        }
    }
    ::close(file_);
    file_ = -1;
    std::string before = path_ + ".before";
    for (int number = 2; is_foreign(before); ++number)
        before = fmt::format("{}.before-{}", path_, number);
    if (::rename(path_.c_str(), before.c_str()) != 0)
        return cannot(path_, "cannot be renamed", errno);
    if (!why.empty())
        opened.note =
            fmt::format("starts over, because {}; the old results are in {}", why, before);
    return start_anew(text, about);
}

Result<void> ExploreStore::start_anew(const std::string& identity,
                                      std::span<const std::byte> about) {
    file_ = ::open(path_.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (file_ < 0) return cannot(path_, "cannot be created", errno);
    salt_ = 0;
    end_ = magic.size();
    bool written = write_at(file_, bytes_of(magic), 0) && append(bytes_of(identity));
    salt_ = hash_bytes(bytes_of(identity));
    if (!about.empty()) {
        body_.clear();
        body_.u8(static_cast<std::uint8_t>(Kind::About));
        body_.raw(about);
        written = written && append(body_.bytes());
    }
    if (written && ::fdatasync(file_) == 0) return {};
    const int why = errno;
    ::unlink(path_.c_str());
    return cannot(path_, "cannot be written", why);
}

bool ExploreStore::append(std::span<const std::byte> body) {
    record_.clear();
    record_.u32(static_cast<std::uint32_t>(body.size()));
    record_.u64(hash_bytes(body, salt_));
    record_.raw(body);
    if (!write_at(file_, record_.bytes(), end_)) return false;
    end_ += record_.size();
    return true;
}

void ExploreStore::replay(
    const std::function<void(std::size_t subject, Outcome outcome)>& on_outcome) {
    std::vector<std::byte> body;
    for (std::uint64_t start = end_; next_body(file_, end_, salt_, body); start = end_) {
        Reader in(body);
        Outcome outcome;
        const auto kind = static_cast<Kind>(in.u8());
        if (kind > Kind::Complete && kind <= Kind::Trials) continue;
        const std::uint64_t subject = in.varint();
        const std::size_t left = in.left();
        if (kind == Kind::Outcome && subject < subjects_ &&
            decode_summary(std::span(body).last(left), outcome)) {
            on_outcome(static_cast<std::size_t>(subject), std::move(outcome));
            continue;
        }
        // The checksum is right, but the record is invalid. Run the seeds of this and all later
        // records again.
        end_ = start;
        break;
    }
}

void ExploreStore::keep(std::size_t subject, const Outcome& outcome, bool is_further) {
    body_.clear();
    body_.u8(static_cast<std::uint8_t>(is_further ? Kind::Further : Kind::Outcome));
    body_.varint(subject);
    encode_summary(outcome, body_);
    keep_body();
}

void ExploreStore::keep(std::size_t subject, const std::vector<FaultTrial>& trials) {
    if (trials.empty()) return;
    body_.clear();
    body_.u8(static_cast<std::uint8_t>(Kind::Trials));
    body_.varint(subject);
    for (const FaultTrial& trial : trials) {
        body_.text(trial.kind);
        body_.boolean(trial.listed.has_value());
        if (trial.listed) body_.u32(*trial.listed);
        body_.boolean(trial.has_effect);
        body_.varint(trial.idle_runs);
        body_.varint(trial.fired_in_vain);
    }
    synced_ = {};
    keep_body();
}

void ExploreStore::keep_body() {
    if (!trouble_.empty()) return;
    if (append(body_.bytes())) return sync();
    trouble_ = std::strerror(errno);
    // A reader would ignore a half-written record, but the record uses space on a disk that may be
    // full.
    if (::ftruncate(file_, static_cast<off_t>(end_)) != 0)
        trouble_ += ", and the last record is incomplete";
}

void ExploreStore::sync() {
    const auto now = std::chrono::steady_clock::now();
    if (now - synced_ < std::chrono::seconds(1)) return;
    synced_ = now;
    // Some file systems report a full disk only at this point.
    if (::fdatasync(file_) != 0 && errno != EINVAL) trouble_ = std::strerror(errno);
}

void ExploreStore::finish(Ending ending, std::chrono::milliseconds elapsed) {
    if (!trouble_.empty()) return;
    if (ending != Ending::Stopped) {
        body_.clear();
        const Kind kind = ending == Ending::Complete ? Kind::Complete : Kind::OutOfTime;
        body_.u8(static_cast<std::uint8_t>(kind));
        body_.varint(static_cast<std::uint64_t>(elapsed.count()));
        if (!append(body_.bytes())) trouble_ = std::strerror(errno);
    }
    synced_ = {};
    sync();
}

}  // namespace lockstep::harness
