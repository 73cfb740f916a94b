#include "tests/extras/sandbox/stage.hpp"

#include "core/base/format.hpp"
#include "support/posix/child.hpp"
#include "support/posix/pipe.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/places.hpp"

#include <csignal>
#include <poll.h>
#include <sys/wait.h>

namespace lockstep::test::worlds {
namespace {

[[noreturn]] void disappoint(const std::source_location& place, const std::string& how) {
    throw std::runtime_error(fmt::format("{}:{}: {}", place.file_name(), place.line(), how));
}

/// Leaves the process as a shell would start it: whoever runs the tests may ignore signals.
void start_afresh(int output) {
    sigset_t none;
    ::sigemptyset(&none);
    ::sigprocmask(SIG_SETMASK, &none, nullptr);
    for (int number = 1; number < NSIG; ++number) std::signal(number, SIG_DFL);
    ::dup2(output, STDOUT_FILENO);
    ::dup2(output, STDERR_FILENO);
    ::closefrom(STDERR_FILENO + 1);
}

}  // namespace

std::string apart(const std::function<std::string()>& body) {
    posix::Pipe pipe;
    posix::Child child = posix::Child::function([&] {
        start_afresh(pipe.writer.get());
        try {
            fmt::print("{}", body());
        } catch (const std::exception& error) {
            fmt::print("thrown: {}\n", error.what());
        }
        return 0;
    });
    pipe.writer.close();
    const char* const given = std::getenv("LOCKSTEP_TEST_PATIENCE_MS");
    const int patience = given != nullptr ? std::stoi(given) : 120'000;
    std::string text;
    for (pollfd news = {pipe.reader.get(), POLLIN, 0}; ::poll(&news, 1, patience) != 0;) {
        std::array<char, 4096> bytes = {};
        const ssize_t size = ::read(news.fd, bytes.data(), bytes.size());
        if (size <= 0) {
            const int status = child.wait();
            return status == 0 ? text : fmt::format("{}status {}\n", text, status);
        }
        text.append(bytes.data(), static_cast<std::size_t>(size));
    }
    child.signal(SIGKILL);
    return text + "hangs\n";
}

bool must_skip() {
    static const std::string why = apart(sandbox::why_unavailable);
    // A crash must not pass for a reason.
    REQUIRE(!why.ends_with('\n'));
    if (!why.empty()) skipped(why);
    return !why.empty();
}

Folder::Folder() {
    std::string pattern = std::filesystem::temp_directory_path() / "lockstep-world-XXXXXX";
    if (::mkdtemp(pattern.data()) == nullptr) throw std::runtime_error("cannot make " + pattern);
    path = std::filesystem::canonical(pattern);
}

Folder::~Folder() {
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
}

std::string guest_program() {
    return std::filesystem::canonical(places::build_dir) / "tests/sandbox-guest";
}

sandbox::Launch guest_case(const std::string& name, const std::filesystem::path& folder,
                           const std::string& program) {
    return {.command = {program, name},
            .environment = {"GUEST_PROGRAM=" + program, "GUEST_FOLDER=" + folder.string()},
            .directory = folder,
            .joins_errors = true};
}

Puppet::Puppet(Stage& stage, sandbox::NodeId on, std::string at, const sandbox::Launch& launch)
    : node(on), address(std::move(at)), started(stage.world->start(on, launch)), stage_(stage) {}

void Puppet::tell(const std::string& order) const {
    expect(started.input->send(order + "\n") == order.size() + 1);
}

std::string Puppet::answer(Duration patience) {
    const Duration end = stage_.now() + patience;
    while (!(heard_ += started.output->receive()).contains('\n')) {
        if (stage_.now() >= end) return "silent";
        stage_.world->run_until(end.ns);
    }
    std::string line = heard_.substr(0, heard_.find('\n'));
    heard_.erase(0, line.size() + 1);
    return line;
}

std::string Puppet::ask(const std::string& order, Duration patience) {
    tell(order);
    return answer(patience);
}

Duration Puppet::clock(const std::string& kind) {
    return {std::stoll(ask("clock " + kind))};
}

void Puppet::accept(Puppet& client) {
    expect(ask("listen 0.0.0.0 7000"), "ok");
    expect(client.ask("connect " + address + " 7000"), "ok");
    expect(ask("accept"), client.address);
}

Puppet& Stage::puppet(const sandbox::Launch& launch, bool hides_address) {
    const std::string number = std::to_string(puppets_.size() + 1);
    const sandbox::NodeOptions node = {"node-" + number, "192.0.2." + number, hides_address};
    return puppets_.emplace_back(*this, world->add_node(node), node.address, launch);
}

void Stage::pass(Duration time) {
    for (const Duration end = now() + time; now() < end;) world->run_until(end.ns);
}

void Stage::link(const Puppet& one, const Puppet& other, const sandbox::Link& state) {
    world->set_link(one.node, other.node, state);
    world->set_link(other.node, one.node, state);
}

void on_stage(const std::function<void(Stage&)>& play, std::source_location place) {
    if (must_skip()) return;
    const Folder folder;
    INFO(place.file_name() << ":" << place.line());
    const std::string outcome = apart([&] {
        Stage stage({.folder = folder.path});
        play(stage);
        return "as expected";
    });
    CHECK(outcome == "as expected");
}

void expect(bool holds, std::source_location place) {
    if (!holds) disappoint(place, "does not hold");
}

void expect(const std::string& text, const std::string& wanted, std::source_location place) {
    if (text != wanted) disappoint(place, fmt::format("'{}' instead of '{}'", text, wanted));
}

void expect_about(Duration time, Duration wanted, Duration tolerance, std::source_location place) {
    if (time < wanted - tolerance || time > wanted + tolerance)
        disappoint(place, fmt::format("{} ns instead of {} ns", time.ns, wanted.ns));
}

}  // namespace lockstep::test::worlds
