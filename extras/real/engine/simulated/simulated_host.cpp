#include "extras/real/engine/simulated/simulated_host.hpp"

#include "extras/real/engine/simulated/guest_environment.hpp"

#include <algorithm>
#include <csignal>
#include <utility>

namespace lockstep::real {
namespace {

class ChannelStream final : public Stream {
public:
    ChannelStream(const sandbox::World& world, std::unique_ptr<sandbox::Channel> channel)
        : world_(world), opened_(world.now()), channel_(std::move(channel)) {}

    std::size_t send(std::string_view bytes) override { return channel_->send(bytes); }
    std::string receive() override { return channel_->receive(); }
    bool is_open() const override { return channel_->is_open(); }
    pid_t peer() const override { return channel_->peer(); }

    /// No fault hits a probe, so a refusal would have come by then.
    bool is_connected() override {
        constexpr Duration longest_round_trip = milliseconds(15);
        return channel_->is_open() && world_.now() - opened_ > longest_round_trip.ns;
    }

private:
    const sandbox::World& world_;
    const Time opened_;
    const std::unique_ptr<sandbox::Channel> channel_;
};

/// Returns what has come, and forgets the channels that have ended.
std::string drained(std::vector<std::unique_ptr<sandbox::Channel>>& channels) {
    std::string bytes;
    for (const auto& channel : channels) bytes += channel->receive();
    std::erase_if(channels, [](const auto& channel) { return !channel->is_open(); });
    return bytes;
}

}  // namespace

SimulatedHost::SimulatedHost(sandbox::World& world, Options options)
    : world_(world), options_(std::move(options)) {}

pid_t SimulatedHost::start(const posix::Launch& launch, Wiring wiring) {
    sandbox::Started started =
        world_.start(node(), {launch.command, overlaid(options_.environment, launch.environment),
                              options_.directory, launch.user, wiring == Wiring::Log});
    outputs_.push_back(std::move(started.output));
    if (wiring == Wiring::Dialogue) {
        input_ = std::move(started.input);
        errors_.push_back(std::move(started.errors));
    }
    programs_.push_back(started.id);
    return started.id;
}

void SimulatedHost::write(std::string_view bytes) {
    if (input_) input_->send(bytes);
}

std::string SimulatedHost::output() {
    return drained(outputs_);
}

std::string SimulatedHost::errors() {
    return drained(errors_);
}

void SimulatedHost::signal_all(Signal signal) {
    if (signal == Signal::Kill) return world_.kill(node());
    if (signal != Signal::Terminate) return world_.set_paused(node(), signal == Signal::Pause);
    for (const sandbox::Pid program : programs_)
        for (const sandbox::Pid process : world_.family_of(program))
            world_.signal(process, SIGTERM);
}

void SimulatedHost::clear() {
    // Killing would also end a pause, which may be meant for the next programs.
    const auto has_processes = [&](sandbox::Pid id) { return !world_.family_of(id).empty(); };
    if (std::ranges::any_of(programs_, has_processes)) world_.kill(node());
    programs_.clear();
    input_.reset();
    outputs_.clear();
    errors_.clear();
    listener_.reset();
}

void SimulatedHost::kill(pid_t process, int signal) {
    world_.signal(process, signal);
}

std::unique_ptr<Stream> SimulatedHost::connect(std::uint16_t port) {
    return std::make_unique<ChannelStream>(world_,
                                           world_.connect(options_.prober, options_.address, port));
}

void SimulatedHost::listen(const std::filesystem::path& socket) {
    listener_ = world_.listen(socket);
}

std::unique_ptr<Stream> SimulatedHost::accept() {
    std::unique_ptr<sandbox::Channel> channel = listener_ ? listener_->accept() : nullptr;
    return channel ? std::make_unique<ChannelStream>(world_, std::move(channel)) : nullptr;
}

}  // namespace lockstep::real
