#include "extras/real/verify/run/commands.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/real/engine/drivers/shell.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <sys/wait.h>

namespace lockstep::real::verify {
namespace {

/// For the setup, the check, and a server that starts again.
constexpr Duration longest_command = seconds(600);
constexpr std::size_t lines_of_check = 4;

}  // namespace

sandbox::Tap::Fate Commands::see(const Bytes& bytes) {
    log_.add(bytes, {});
    return Fate::Pass;
}

bool Commands::stops_after(const FileCall& call) {
    log_.add(call, std::nullopt, {});
    return false;
}

std::set<std::uint64_t> Commands::finish() {
    std::set<std::uint64_t> names;
    for (const Request& request : log_.finish()) {
        if (!request.is_round) names.insert(request.names.begin(), request.names.end());
        if (request.number > requests_of_setup_)
            checked_.insert(request.names.begin(), request.names.end());
    }
    return names;
}

void Commands::await_servers() {
    for (const Duration limit = site_.now() + longest_command; !site_.engine.are_servers_ready();) {
        if (site_.now() > limit)
            throw Refusal("a server did not get ready again after its restart");
        pace_.wait_until(limit + seconds(1));
    }
}

std::optional<int> Commands::run(const std::string& name, const std::string& command) {
    sandbox::World& world = site_.engine.world();
    const sandbox::Started process = site_.start(command, machine());
    world.set_tap(site_.engine.client_node(machine()), this);
    last_lines_.clear();
    LineBuffer output;
    std::optional<int> status;
    for (const Duration limit = site_.now() + longest_command; !status && site_.now() < limit;) {
        pace_.wait_until(limit);
        status = world.status_of(process.id);
        for (const std::string& line :
             output.add(process.output->receive() + (status ? "\n" : ""))) {
            if (line.empty() || line.starts_with("Picked up JAVA_TOOL_OPTIONS")) continue;
            site_.engine.transcript().add(name, line);
            last_lines_.push_back(line);
            if (last_lines_.size() > lines_of_check) last_lines_.pop_front();
        }
    }
    world.set_tap(site_.engine.client_node(machine()), nullptr);
    return status;
}

void Commands::set_up() {
    if (site_.application.setup.empty()) return;
    const std::optional<int> status = run("setup", site_.application.setup);
    if (status == 0) return;
    throw Refusal(fmt::format("--setup {}\n{}{}",
                              status
                                  ? "ended with " + ending_text(*status)
                                  : "did not end within " + text::long_span_text(longest_command),
                              site_.engine.transcript().last_lines("setup"),
                              unreached_text(site_, machine(), machine() + 1)));
}

Verdict Commands::check(bool is_first_run) {
    constexpr std::size_t longest_line = 87;
    site_.observed.checked_at = site_.now();
    requests_of_setup_ = log_.requests();
    const std::optional<int> status = run("check", site_.application.check);
    for (const std::string& line : last_lines_)
        site_.happenings.push_back(
            {Happening::Kind::Judged, site_.now(), "check",
             shortened("prints: " + site_.secrets.hidden(line), longest_line)});
    if (status == 0) return {};
    if (!last_lines_.empty()) site_.observed.complaint = site_.secrets.hidden(last_lines_.back());
    const std::string unreached = unreached_text(site_, machine(), machine() + 1);
    // These are the codes of the shell for a command that it cannot start.
    const bool has_started =
        status &&
        !(WIFEXITED(*status) && (WEXITSTATUS(*status) == 126 || WEXITSTATUS(*status) == 127));
    if (is_first_run && (!has_started || !unreached.empty())) {
        site_.observed.doubt = !status       ? "the check does not end"
                               : has_started ? "the check cannot reach its server"
                                             : "the check cannot be started";
        return {Outcome::DidNotHit, site_.observed.doubt,
                site_.engine.transcript().last_lines("check") + unreached};
    }
    if (!site_.application.service.empty() && log_.requests() == requests_of_setup_)
        site_.tell({Happening::Kind::Judged,
                    {},
                    "check",
                    "has used no server and no shared file; the service had ended by then"});
    if (last_lines_.empty())
        site_.tell({Happening::Kind::Judged, {}, "check", "fails, and prints nothing"});
    return {Outcome::CheckFailed,
            status ? "the check ends with " + ending_text(*status) : "the check does not end"};
}

std::string unreached_text(const Site& site, std::size_t first_machine, std::size_t end) {
    std::vector<std::string> lines;
    for (std::size_t machine = first_machine; machine < end; ++machine)
        for (const std::string& target :
             site.engine.world().unreached(site.engine.client_node(machine))) {
            const std::string line =
                target.starts_with("localhost:")
                    ? fmt::format(
                          "No server listens at {}. Name each server, as in `lockstep "
                          "verify redis postgres`, or add --server-command.",
                          target)
                    : fmt::format(
                          "{} is outside the simulation, which nothing leaves. Use "
                          "localhost, or a variable such as REDIS_URL or DATABASE_URL.",
                          target);
            if (lines.size() < 3 && !std::ranges::contains(lines, line)) lines.push_back(line);
        }
    return lines.empty() ? "" : "\n" + joined(lines, "\n");
}

}  // namespace lockstep::real::verify
