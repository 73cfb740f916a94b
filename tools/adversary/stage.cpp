#include "tools/adversary/stage.hpp"

namespace lockstep::adversary {

std::string time_text(sim::SimTime time) {
    const std::int64_t ms = time.ns / million;
    return fmt::format("{}.{:03}", ms / 1'000, ms % 1'000);
}

void Stage::add_note(NodeId who, world::Note note) {
    ++now.note;
    note.about = std::exchange(cited, {});
    note.brief = world::with_short_names(note.brief.empty() ? note.text : note.brief);
    recorder.add_note(who, note);
}

const std::string& Stage::lock_text(std::size_t lock) const {
    cite(properties::ListedLock(lock + 1));
    return settings.locks.at(lock);
}

std::string Stage::in_shard(std::uint32_t group) const {
    cite(properties::GroupNumber(group));
    const bool several = layer.in(settings) >= scenario::Layer::Node && shards.in(settings) > 1;
    return several ? fmt::format(" in shard {}", group) : "";
}

std::string Stage::name(NodeId id) const {
    const std::size_t caller = id.value - settings.servers.size() - 1;
    return caller < settings.clients.size() ? settings.clients[caller]
                                            : fmt::format("n{}", id.value);
}

}  // namespace lockstep::adversary
