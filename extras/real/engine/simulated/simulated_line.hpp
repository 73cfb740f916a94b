#pragma once

#include "extras/real/engine/drivers/counting_line.hpp"
#include "extras/real/sandbox/world.hpp"

#include <cstddef>

namespace lockstep::real {

/// The line of one client in a sandbox. Server 0 is node 0, and so on. The line touches only the
/// links that it was asked to cut. Whoever replaces its tap has to pass the bytes on to tap().
class SimulatedLine final : public CountingLine, private sandbox::Tap {
public:
    SimulatedLine(sandbox::World& world, sandbox::NodeId client, std::size_t servers);
    SimulatedLine(const SimulatedLine&) = delete;
    SimulatedLine& operator=(const SimulatedLine&) = delete;

    void cut(std::size_t first_server) override;
    void acknowledge() override;
    void abandon() override;
    bool reset() override;
    void heal() override;
    sandbox::Tap& tap() { return *this; }

private:
    Fate see(const Bytes& bytes) override;
    bool stops_after(const FileCall& call) override;
    void set_cut_links(const sandbox::Link& link);

    sandbox::World& world_;
    const sandbox::NodeId client_;
    const std::size_t servers_;
    std::size_t first_cut_;
};

}  // namespace lockstep::real
