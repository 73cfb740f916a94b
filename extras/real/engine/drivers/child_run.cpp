#include "extras/real/engine/drivers/child_run.hpp"

#include "core/base/format.hpp"
#include "extras/real/engine/common/clock.hpp"
#include "extras/real/engine/common/private_files.hpp"
#include "extras/real/engine/drivers/own_bug.hpp"
#include "extras/real/sandbox/world.hpp"
#include "harness/explore/worker.hpp"
#include "support/posix/pipe.hpp"

#include <csignal>
#include <fstream>
#include <poll.h>
#include <sstream>
#include <sys/stat.h>
#include <sys/wait.h>
#include <system_error>
#include <utility>

namespace lockstep::real {
namespace {

// Exit codes that neither a library nor a sanitizer uses.
constexpr int left_value = 100;
constexpr int left_error = 101;
constexpr int left_nothing = 102;
// Those that a keeper adds, as a shell does.
constexpr int keeper_cannot_start = 127;
constexpr int keeper_signal = 128;

int leave_answer(const std::function<std::string()>& body, const std::filesystem::path& file) {
    std::signal(SIGPIPE, SIG_IGN);
    const auto leave = [&](const std::string& text, int code) {
        return (private_file(file) << text).flush() ? code : left_nothing;
    };
    try {
        return leave(body(), left_value);
    } catch (...) {
        return leave(caught_error(), left_error);
    }
}

}  // namespace

ChildRun::ChildRun(std::filesystem::path folder, const std::function<std::string()>& body)
    : folder_(std::move(folder)) {
    std::filesystem::create_directories(world_in(folder_));
    // A server may run as another user.
    for (const std::filesystem::path& path : {folder_, world_in(folder_)})
        posix::checked(::chmod(path.c_str(), S_IRWXU | S_IXGRP | S_IXOTH), "chmod");
    posix::Pipe alive;
    keeper_ = posix::Child::keeper([&] { return leave_answer(body, folder_ / "answer"); });
    posix::checked(keeper_.id() == 0 ? -1 : 0, "cannot start another process; run fewer at once");
    end_ = std::move(alive.reader);
}

ChildRun::~ChildRun() {
    keeper_.kill();
    // The next run must not find these files, even if some cannot be removed.
    std::error_code error;
    std::filesystem::remove_all(folder_, error);
    if (error)
        std::filesystem::rename(folder_, folder_.string() + "-" + std::to_string(now_ns()), error);
}

bool ChildRun::wait(const std::function<bool()>& stop) const {
    constexpr int moment = 20;  // ms
    pollfd ended{end_.get(), POLLIN, 0};
    while (!stop())
        if (::poll(&ended, 1, moment) > 0) return true;
    return false;
}

Result<std::string> ChildRun::answer() {
    const int status = keeper_.wait();
    const int code = WIFEXITED(status) ? WEXITSTATUS(status) : keeper_signal + WTERMSIG(status);
    std::ostringstream text;
    text << std::ifstream(folder_ / "answer").rdbuf();
    if (code == left_value) return text.str();
    if (code == left_error) return Error{text.str(), {}};
    if (code == left_nothing)
        return Error{
            fmt::format("a run ended without a result. Is the disk of {} full?", folder_.string()),
            {}};
    if (code == keeper_cannot_start)
        return Error{"cannot start another process; run fewer at once", {}};
    const std::string process = "the process that ran the programs";
    if (code > keeper_signal) return Error{signal_error(process, code - keeper_signal), {}};
    return Error{own_bug(process + " ended with " + harness::status_text(status)), {}};
}

std::string where_runs_differ(const std::string& stem, const Secrets& secrets,
                              const std::function<bool(const std::filesystem::path&)>& play) {
    constexpr int most_runs = 4;
    const std::filesystem::path first = stem + ".1.trace";
    const std::filesystem::path later = stem + ".2.trace";
    for (int run = 0; run < most_runs; ++run) {
        private_file(run == 0 ? first : later);
        if (!play(run == 0 ? first : later)) return "The search was interrupted.";
        if (run == 0) continue;
        std::string difference = sandbox::first_difference(
            first, later, [&](const std::string& bytes) { return secrets.hidden(bytes); });
        if (!difference.empty()) return difference;
    }
    return fmt::format(
        "{} more runs were all alike. So the source is rare, or an earlier run has left a file "
        "that the programs read.",
        most_runs);
}

}  // namespace lockstep::real
