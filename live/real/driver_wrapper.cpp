// A client that is a command such as `etcdctl lock`. Each acquire starts the command. The start of
// its job is the grant, and the end of the command is the end of the release.
#include "live/real/driver.hpp"
#include "live/real/job.hpp"
#include "live/real/output.hpp"
#include "live/real/shell.hpp"
#include "live/store.hpp"
#include "posix/process_tree.hpp"

#include <array>
#include <csignal>
#include <fstream>
#include <optional>
#include <sys/socket.h>
#include <utility>

namespace lockstep::adapter {
namespace {

class WrapperDriver final : public RealDriver {
public:
    explicit WrapperDriver(const DriverOptions& options) {
        const std::filesystem::path job = options.folder / job_name;
        std::filesystem::create_symlink(posix::own_program(), job);
        auto listener = live::listen_at(options.folder / job_socket);
        if (!listener) throw Refusal(listener.error().file + ": " + listener.error().message);
        listener_ = std::move(listener).value();
        std::map<std::string, std::string> placeholders = options.environment.placeholders;
        placeholders["job"] = job.string();
        launch_ = in_shell(filled_in(options.command, placeholders));
        launch_.environment = options.environment.variables;
        launch_.output = launch_.errors = output_.writer();
        news_.push_back({Message::Kind::Ready, "(ready)"});
    }

    void send(Verb verb) override {
        asked_ = verb;
        if (verb == Verb::Acquire) {
            wrapper_ = started(launch_);
        } else if (job_) {
            // If the job has just ended, receive() finds that out.
            ::send(job_.get(), name_of(verb).data(), name_of(verb).size(), MSG_NOSIGNAL);
        }
    }

    void watch(Poller& poller) const override {
        output_.watch(poller);
        poller.watch(listener_);
        poller.watch(job_);
    }

    std::vector<Message> receive(const Poller& poller) override {
        const bool has_ended = wrapper_.id() != 0 && !wrapper_.is_running();
        for (std::string& line : output_.lines())
            news_.push_back({Message::Kind::Log, std::move(line)});
        if (poller.is_ready(job_)) hear_job();
        if (poller.is_ready(listener_)) greet_job();
        if (has_ended)
            news_.push_back({Message::Kind::Log,
                             "(the wrapper ended with " + ending_text(wrapper_.status()) + ")"});
        if (!job_ && asked_ == Verb::Check) reply(Answer::No, "(there is no job)");
        if (!job_ && wrapper_.id() == 0) {
            if (asked_ == Verb::Acquire) reply(Answer::No, "(the job was not started)");
            if (asked_ == Verb::Release) reply(Answer::Ok, "(released)");
        }
        return std::exchange(news_, {});
    }

    std::string unfinished_line() const override { return output_.unfinished_line(); }

    void signal(Signal signal) override {
        const int number = number_of(signal);
        signal_tree(wrapper_, number);
        if (job_) ::kill(job_id_, number);
    }

    bool kill_wrapper() override {
        const pid_t top = wrapper_.id();
        if (top == 0 || !job_) return false;
        // Some shells become the last program of their command, and others start it as a child.
        pid_t below = job_id_;
        while (below != 0 && posix::parent_of(below) != top) below = posix::parent_of(below);
        if (below != 0 && below != job_id_ && is_our_shell(top)) ::kill(below, SIGKILL);
        ::kill(top, SIGKILL);
        return true;
    }

    std::vector<pid_t> processes() const override {
        if (wrapper_.id() == 0) return {};
        std::vector<pid_t> all = posix::descendants_of(wrapper_.id());
        all.push_back(wrapper_.id());
        return all;
    }

private:
    bool is_our_shell(pid_t process) const {
        std::ifstream file("/proc/" + std::to_string(process) + "/cmdline");
        std::vector<std::string> words;
        for (std::string word; std::getline(file, word, '\0');) words.push_back(word);
        return words == launch_.command;
    }

    void reply(Answer answer, std::string line) {
        if (asked_) news_.push_back({Message::Kind::Reply, std::move(line), *asked_, answer});
        asked_.reset();
    }

    void greet_job() {
        Descriptor job(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
        ucred peer{};
        socklen_t size = sizeof peer;
        if (!job || ::getsockopt(job.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) return;
        if (asked_ != Verb::Acquire) {
            news_.push_back({.kind = Message::Kind::Nonsense,
                             .line = "(the job was started)",
                             .text = "expected that each run of the wrapper starts {job} once, and "
                                     "waits for it"});
            return;
        }
        job_ = std::move(job);
        job_id_ = peer.pid;
        reply(Answer::Ok, "(the job was started)");
    }

    void hear_job() {
        std::array<char, 16> word{};
        if (::recv(job_.get(), word.data(), word.size(), MSG_DONTWAIT) > 0)
            return reply(Answer::Ok, "(the job runs)");
        job_.close();
        if (asked_ != Verb::Release)
            news_.push_back({Message::Kind::Lost, "(a signal ended the job)"});
    }

    posix::Launch launch_;
    Output output_;
    Descriptor listener_;
    Descriptor job_;    ///< the connection to the job, while the job runs
    pid_t job_id_ = 0;  ///< valid while `job_` is open
    posix::Child wrapper_;
    std::optional<Verb> asked_;
    std::vector<Message> news_;
};

}  // namespace

std::unique_ptr<RealDriver> start_wrapper(const DriverOptions& options) {
    return std::make_unique<WrapperDriver>(options);
}

}  // namespace lockstep::adapter
