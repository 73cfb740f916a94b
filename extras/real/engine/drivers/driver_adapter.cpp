// A client that is one long-lived process, and speaks the line protocol.
#include "extras/real/engine/drivers/driver.hpp"
#include "extras/real/engine/drivers/shell.hpp"
#include "extras/real/engine/transcript.hpp"

#include <optional>

namespace lockstep::real {
namespace {

class AdapterDriver final : public HostedDriver {
public:
    using HostedDriver::HostedDriver;

    void start(const DriverOptions& options) override {
        output_ = errors_ = {};
        posix::Launch launch = in_patient_shell(options.command);
        launch.environment = options.environment.variables;
        process_ = host().start(launch, Wiring::Dialogue);
    }

    /// If the adapter does not read, the missing reply shows that.
    void send(Verb verb) override { host().write(std::string(name_of(verb)) + '\n'); }

    std::vector<Message> receive() override {
        // Looks for the end first, so that the last lines come before it.
        const std::optional<int> status = process_ == 0 ? std::nullopt : host().status_of(process_);
        std::vector<Message> messages;
        for (const std::string& line : errors_.add(host().errors()))
            messages.push_back({Message::Kind::Log, std::string(stderr_mark) + line});
        for (const std::string& line : output_.add(host().output()))
            messages.push_back(parse_line(line));
        if (status) {
            process_ = 0;
            const std::string how = ending_text(*status);
            messages.push_back(
                {.kind = Message::Kind::Ended, .line = "(" + how + ")", .text = how});
        }
        return messages;
    }

    std::string unfinished_line() const override { return output_.rest() + errors_.rest(); }

private:
    LineBuffer output_;
    LineBuffer errors_;
    pid_t process_ = 0;  ///< zero once its end was reported
};

}  // namespace

std::unique_ptr<HostedDriver> make_adapter_driver(Host& host) {
    return std::make_unique<AdapterDriver>(host);
}

}  // namespace lockstep::real
