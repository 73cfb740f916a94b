#include "tools/gate/baseline.hpp"

#include "core/base/format.hpp"
#include "harness/explore/isolated.hpp"
#include "support/posix/child.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>
#include <vector>

namespace lockstep::gate {
namespace {

using Clock = std::chrono::steady_clock;
using Answer = BaselineAnswer::Verdict;

/// Stop reading the output of `run --json` after this many bytes.
constexpr std::size_t longest_answer = std::size_t{16} << 20;

}  // namespace

ProgramOutput output_of(const std::vector<std::string>& words, std::chrono::milliseconds patience) {
    ProgramOutput answer;
    std::array<int, 2> pipe{};
    if (::pipe2(pipe.data(), O_CLOEXEC) != 0) {
        answer.trouble = std::strerror(errno);
        return answer;
    }
    Result<posix::Child> child = posix::Child::program({.command = words, .output = pipe[1]});
    ::close(pipe[1]);
    if (!child) {
        answer.trouble = child.error().message;
        ::close(pipe[0]);
        return answer;
    }
    const auto until = Clock::now() + patience;
    std::array<char, 65'536> block{};
    while (answer.trouble.empty()) {
        const auto left =
            std::chrono::duration_cast<std::chrono::milliseconds>(until - Clock::now()).count();
        pollfd readable{pipe[0], POLLIN, 0};
        const int ready = left <= 0 ? 0 : ::poll(&readable, 1, static_cast<int>(left));
        if (ready < 0 && errno == EINTR) continue;
        if (ready <= 0) answer.trouble = "it timed out";
        const ssize_t n = ready <= 0 ? 0 : ::read(pipe[0], block.data(), block.size());
        if (n <= 0) break;
        answer.out.append(block.data(), static_cast<std::size_t>(n));
        if (answer.out.size() > longest_answer) answer.trouble = "its output is too long";
    }
    ::close(pipe[0]);
    if (!answer.trouble.empty()) child.value().signal(SIGKILL);
    const int status = child.value().wait();
    if (WIFEXITED(status)) answer.exit_code = WEXITSTATUS(status);
    if (WIFSIGNALED(status)) answer.signal = WTERMSIG(status);
    if (answer.exit_code == 127) answer.trouble = "it cannot be started";
    return answer;
}

namespace {

BaselineAnswer no_answer(std::string why) {
    return {Answer::CouldNotTell, std::move(why)};
}

/// Another assertion, exception, signal or function is another failure. An older baseline tells
/// only the signal.
BaselineAnswer compare_bad_end(const harness::Outcome& theirs, const repro::Fingerprint& why) {
    const repro::Fingerprint found = repro::fingerprints(theirs).front();
    const bool same = repro::covers(why, found) || repro::covers(found, why);
    return {same ? Answer::FailsToo : Answer::FailsOtherwise, repro::to_string(found)};
}

std::string text_in(const nlohmann::json& object, const char* key, const char* otherwise = "") {
    const auto found = object.find(key);
    return found != object.end() && found->is_string() ? found->get<std::string>() : otherwise;
}

}  // namespace

BaselineAnswer read_baseline(std::string_view text, const repro::Fingerprint& why,
                             const std::vector<properties::PropertyId>& also) {
    const auto json = nlohmann::json::parse(text, nullptr, false);
    if (!json.is_object() || !json.contains("properties") || !json["properties"].is_array())
        return no_answer("its output is not that of `run --json`");
    const std::string end = text_in(json, "end", "finished");
    const bool ended_badly = end == "stuck" || end == "crashed";
    if (!ended_badly && end != "finished")
        return no_answer(fmt::format("its run ended early ({})", end));
    BaselineAnswer bad_end;
    if (ended_badly) {
        harness::Outcome theirs;
        theirs.end = end == "stuck" ? harness::End::Stuck : harness::End::Crashed;
        theirs.end_detail = text_in(json, "end_detail");
        bad_end = compare_bad_end(theirs, why);
    }
    std::string others;
    bool same = bad_end.verdict == Answer::FailsToo;
    std::vector<std::string> violated;
    for (const auto& one : json["properties"]) {
        if (!one.is_object() || text_in(one, "verdict") != "violated") continue;
        const std::string code = text_in(one, "property");
        violated.push_back(code);
        if (why.property && code == properties::code_of(*why.property)) {
            if (const std::string kind = text_in(one, "kind"); !kind.empty() && kind != why.kind)
                return {Answer::FailsOtherwise, fmt::format("{}/{}", code, kind)};
            same = true;
            continue;
        }
        if (!one.value("expected", false)) others += (others.empty() ? "" : ", ") + code;
    }
    if (same) {
        for (const auto id : also)
            if (const std::string code(properties::code_of(id));
                std::find(violated.begin(), violated.end(), code) == violated.end())
                return {Answer::FailsOtherwise, fmt::format("it does not violate {}", code)};
        if (!why.property) return bad_end;
        return {Answer::FailsToo, std::string(properties::code_of(*why.property))};
    }
    if (ended_badly) return bad_end;
    if (!others.empty()) return {Answer::FailsOtherwise, others};
    return {Answer::Held, ""};
}

BaselineAnswer ask_baseline(const BaselineQuestion& question) {
    const std::string seed = std::to_string(question.seed);
    BaselineAnswer answer = no_answer("it was not started");
    for (const std::string& scenario : {question.file, question.name}) {
        if (scenario.empty()) continue;
        const ProgramOutput said = output_of(
            {question.program, "run", scenario, "--seed", seed, "--json", "-", "--no-config"},
            question.patience);
        if (!said.trouble.empty()) return no_answer(said.trouble);
        if (said.signal != 0)
            return compare_bad_end(harness::fatal_outcome(harness::signal_text(said.signal)),
                                   question.why);
        if (said.exit_code != 2) return read_baseline(said.out, question.why, question.also);
        answer = no_answer("it cannot read the scenario");
    }
    return answer;
}

}  // namespace lockstep::gate
