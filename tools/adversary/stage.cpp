#include "tools/adversary/stage.hpp"

namespace lockstep::services::adversary {

std::string time_text(sim::SimTime time) {
    const std::int64_t ms = time.ns / million;
    return fmt::format("{}.{:03}", ms / 1'000, ms % 1'000);
}

std::string Stage::in_shard(std::uint32_t group) const {
    const bool several = layer.in(settings) >= scenario::Layer::Node && shards.in(settings) > 1;
    return several ? fmt::format(" in shard {}", group) : "";
}

std::string Stage::name(NodeId id) const {
    const std::size_t caller = id.value - settings.servers.size() - 1;
    return caller < settings.clients.size() ? settings.clients[caller]
                                            : fmt::format("n{}", id.value);
}

}  // namespace lockstep::services::adversary
