// A client that is a command such as `etcdctl lock`. Each acquire starts the command. The start of
// its job is the grant, and the end of the command is the end of the release.
#include "extras/real/engine/drivers/driver.hpp"
#include "extras/real/engine/drivers/job.hpp"
#include "extras/real/engine/drivers/shell.hpp"

#include <csignal>
#include <optional>
#include <utility>

namespace lockstep::real {
namespace {

class WrapperDriver final : public HostedDriver {
public:
    using HostedDriver::HostedDriver;

    void start(const DriverOptions& options) override {
        job_.reset();
        wrapper_ = 0;
        asked_.reset();
        output_ = {};
        std::filesystem::remove(options.folder / job_socket);
        if (!std::filesystem::is_symlink(options.folder / job_name))
            std::filesystem::create_symlink(posix::own_program(), options.folder / job_name);
        host().listen(options.seen_folder / job_socket);
        std::map<std::string, std::string> placeholders = options.environment.placeholders;
        placeholders["job"] = (options.seen_folder / job_name).string();
        launch_ = in_patient_shell(filled_in(options.command, placeholders));
        launch_.environment = options.environment.variables;
        news_ = {{Message::Kind::Ready, "(ready)"}};
    }

    void send(Verb verb) override {
        asked_ = verb;
        if (verb == Verb::Acquire)
            wrapper_ = host().start(launch_, Wiring::Log);
        else if (job_)
            job_->send(name_of(verb));  // if the job has just ended, receive() finds that out
    }

    std::vector<Message> receive() override {
        const std::optional<int> status = wrapper_ == 0 ? std::nullopt : host().status_of(wrapper_);
        for (std::string& line : output_.add(host().output()))
            news_.push_back({Message::Kind::Log, std::move(line)});
        if (job_) hear_job();
        if (std::unique_ptr<Stream> job = host().accept()) greet(std::move(job));
        if (status) {
            wrapper_ = 0;
            news_.push_back(
                {Message::Kind::Log, "(the wrapper ended with " + ending_text(*status) + ")"});
        }
        if (!job_ && asked_ == Verb::Check) reply(Answer::No, "(there is no job)");
        if (!job_ && wrapper_ == 0) {
            if (asked_ == Verb::Acquire) reply(Answer::No, "(the job was not started)");
            if (asked_ == Verb::Release) reply(Answer::Ok, "(released)");
        }
        return std::exchange(news_, {});
    }

    std::string unfinished_line() const override { return output_.rest(); }

    bool signal_wrapper(Signal signal) override {
        if (wrapper_ == 0 || !job_) return false;
        // Some shells become the last program of their command, and others start it as a child.
        pid_t below = job_->peer();
        while (below != 0 && host().parent_of(below) != wrapper_) below = host().parent_of(below);
        const bool is_child =
            below != 0 && below != job_->peer() && host().command_of(wrapper_) == launch_.command;
        const int number = signal == Signal::Kill ? SIGKILL : SIGTERM;
        if (is_child) host().kill(below, number);
        if (!is_child || signal == Signal::Kill) host().kill(wrapper_, number);
        return true;
    }

private:
    void reply(Answer answer, std::string line) {
        if (asked_) news_.push_back({Message::Kind::Reply, std::move(line), *asked_, answer});
        asked_.reset();
    }

    void greet(std::unique_ptr<Stream> job) {
        if (asked_ != Verb::Acquire) {
            news_.push_back({.kind = Message::Kind::Nonsense,
                             .line = "(the job was started)",
                             .text = "expected that each run of the wrapper starts {job} once, and "
                                     "waits for it"});
            return;
        }
        job_ = std::move(job);
        reply(Answer::Ok, "(the job was started)");
    }

    void hear_job() {
        if (!job_->receive().empty()) reply(Answer::Ok, "(the job runs)");
        if (job_->is_open()) return;
        job_.reset();
        if (asked_ != Verb::Release)
            news_.push_back({Message::Kind::Lost, "(a signal ended the job)"});
    }

    posix::Launch launch_;
    LineBuffer output_;
    std::unique_ptr<Stream> job_;  ///< the connection to the job, while the job runs
    pid_t wrapper_ = 0;            ///< zero once its end was reported
    std::optional<Verb> asked_;
    std::vector<Message> news_;
};

}  // namespace

std::unique_ptr<HostedDriver> make_wrapper_driver(Host& host) {
    return std::make_unique<WrapperDriver>(host);
}

}  // namespace lockstep::real
