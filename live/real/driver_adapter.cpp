// A client that is one long-lived process, and speaks the line protocol.
#include "live/real/driver.hpp"
#include "live/real/output.hpp"
#include "live/real/shell.hpp"
#include "posix/process_tree.hpp"

#include <fcntl.h>
#include <unistd.h>
#include <utility>

namespace lockstep::adapter {
namespace {

class AdapterDriver final : public RealDriver {
public:
    explicit AdapterDriver(const DriverOptions& options) {
        posix::checked(::fcntl(input_.writer.get(), F_SETFL, O_NONBLOCK), "fcntl");
        posix::Launch launch = in_shell(options.command);
        launch.environment = options.environment.variables;
        launch.input = input_.reader.get();
        launch.output = output_.writer();
        launch.errors = errors_.writer();
        process_ = started(launch);
    }

    void send(Verb verb) override {
        const std::string line = std::string(name_of(verb)) + '\n';
        // This fails only if the adapter does not read. The missing reply then shows that.
        [[maybe_unused]] const ssize_t written =
            ::write(input_.writer.get(), line.data(), line.size());
    }

    void watch(Poller& poller) const override {
        output_.watch(poller);
        errors_.watch(poller);
    }

    std::vector<Message> receive(const Poller& /*poller*/) override {
        // Looks for the end first, so that the last lines come before it.
        const bool has_ended = process_.id() != 0 && !process_.is_running();
        std::vector<Message> messages;
        for (std::string& line : errors_.lines())
            messages.push_back({Message::Kind::Log, "(stderr) " + std::move(line)});
        for (const std::string& line : output_.lines()) messages.push_back(parse_line(line));
        if (has_ended) {
            const std::string how = ending_text(process_.status());
            messages.push_back(
                {.kind = Message::Kind::Ended, .line = "(" + how + ")", .text = how});
        }
        return messages;
    }

    std::string unfinished_line() const override {
        return output_.unfinished_line() + errors_.unfinished_line();
    }

    void signal(Signal signal) override { signal_tree(process_, number_of(signal)); }

    std::vector<pid_t> processes() const override {
        if (process_.id() == 0) return {};
        std::vector<pid_t> all = posix::descendants_of(process_.id());
        all.push_back(process_.id());
        return all;
    }

private:
    posix::Pipe input_;
    Output output_;
    Output errors_;
    posix::Child process_;
};

}  // namespace

std::unique_ptr<RealDriver> start_adapter(const DriverOptions& options) {
    return std::make_unique<AdapterDriver>(options);
}

}  // namespace lockstep::adapter
