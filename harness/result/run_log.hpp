#pragma once

#include "core/base/format.hpp"
#include "harness/result/outcome.hpp"
#include "scenarios/world/recorder.hpp"
#include "sim/process.hpp"

#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace lockstep::harness {

/// Keeps the events, messages and notes of a run.
class RunLog final : public world::Observer {
public:
    explicit RunLog(const sim::World& world, TimeWindow of_messages = {})
        : world_(world), of_messages_(of_messages) {
        events.reserve(32'768);  // so that a usual run never copies its events
    }
    void on_event(const world::Stamp& s, const events::Event& event) override {
        events.push_back({s.at, s.process, event, s.group, s.worker});
    }
    void on_world_event(const world::Stamp& s, const sim::WorldEvent& event) override {
        events.push_back({s.at, s.process, event});
    }
    void on_message(sim::SimTime at, const sim::Envelope& message, sim::SimTime arrives,
                    const char* dropped) override {
        if (!of_messages_.contains(at)) return;
        std::string fate = "held";
        if (dropped != nullptr)
            fate = fmt::format("dropped: {}", dropped);
        else if (arrives != sim::SimTime::never())
            fate = fmt::format("arrives {}.{:06}", arrives.ns / 1'000'000'000,
                               arrives.ns % 1'000'000'000 / 1'000);
        const std::string printed = message.payload.print();
        MessageLine line{
            fmt::format("{} -> {} {} ({})", name(message.from), name(message.to), printed, fate)};
        line.number = ++messages_;
        // The same link may carry two equal messages at the same instant. The receiver cannot tell
        // which is which.
        if (dropped == nullptr) sent_.insert_or_assign(key(message, printed), line.number);
        line.to = message.to;
        line.kind = printed.substr(0, printed.find(' '));
        constexpr std::size_t longest = 120;
        line.brief = printed.size() <= longest ? printed : printed.substr(0, longest) + "...";
        if (dropped != nullptr) line.dropped = dropped;
        line.arrives = arrives;
        events.push_back({at, message.from, std::move(line)});
    }
    void on_message_taken(sim::SimTime at, const sim::Envelope& message) override {
        if (!of_messages_.contains(message.sent)) return;
        const auto sent = sent_.find(key(message, message.payload.print()));
        const std::uint64_t number = sent == sent_.end() ? 0 : sent->second;
        events.push_back({at, message.to, MessageTaken{number, message.from}});
    }
    void on_note(sim::SimTime at, sim::ProcessId process, const world::Note& note) override {
        events.push_back({at, process,
                          MessageLine{.text = note.text,
                                      .is_note = true,
                                      .note = note.kind,
                                      .about = note.about,
                                      .topic = note.topic,
                                      .brief = note.brief}});
    }
    void on_probe(std::size_t probe) {
        probes.push_back({probe, events.size(), world_.now(), world_.acting()});
    }
    std::vector<LoggedEvent> events;
    std::vector<ReachedProbe> probes;

private:
    /// Time of sending, sender, receiver, text. Identifies a message for the log. Simulated
    /// messages carry no numbers, because numbers would make all messages larger.
    using Key = std::tuple<sim::SimTime, sim::ProcessId, sim::ProcessId, std::string>;
    static Key key(const sim::Envelope& message, const std::string& printed) {
        return {message.sent, message.from, message.to, printed};
    }
    const std::string& name(sim::ProcessId p) const { return world_.process(p).name(); }
    const sim::World& world_;
    const TimeWindow of_messages_;
    std::uint64_t messages_ = 0;
    std::map<Key, std::uint64_t> sent_;
};

}  // namespace lockstep::harness
