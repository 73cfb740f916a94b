#include "tools/repro/timeline/model.hpp"

#include "scenarios/world/recorder.hpp"
#include "tools/repro/timeline/lease_tracks.hpp"
#include "tools/repro/timeline/process_tracks.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <vector>

namespace lockstep::repro::timeline {
namespace {

/// Matches sent messages with received ones. If a message arrives twice, the first time counts.
class MessagePairs {
public:
    explicit MessagePairs(Model& model) : model_(model) {}

    void on(SimTime at, ProcessId from, const harness::MessageLine& line) {
        if (line.is_note || line.number == 0) return;
        Message message{line.number,  from, line.to, line.kind,
                        line.dropped, at,   at,      Message::Fate::Lost};
        if (!line.dropped.empty())
            message.fate = Message::Fate::Dropped;
        else if (line.arrives != SimTime::never())
            message.taken = line.arrives;
        model_.messages.push_back(message);
    }

    void on(SimTime at, ProcessId, const harness::MessageTaken& taken) {
        const std::size_t place = message_of(model_, taken.number);
        if (place == model_.messages.size()) return;
        Message& message = model_.messages[place];
        if (message.fate == Message::Fate::Taken) return;
        message.fate = Message::Fate::Taken;
        message.taken = at;
    }

    void finish() {
        for (Message& m : model_.messages)
            if (m.fate == Message::Fate::Lost && m.taken > model_.end) {
                m.fate = Message::Fate::UnderWay;
                m.taken = model_.end;
            }
    }

private:
    Model& model_;
};

}  // namespace

std::string_view role_name(Role::Kind kind) {
    constexpr std::array<std::string_view, 5> names{"follower", "candidate", "leader", "learner",
                                                    "outsider"};
    return names.at(static_cast<std::size_t>(kind));
}

std::size_t message_of(const Model& model, std::uint64_t number) {
    const auto found = std::ranges::lower_bound(model.messages, number, {}, &Message::number);
    if (found == model.messages.end() || found->number != number) return model.messages.size();
    return static_cast<std::size_t>(found - model.messages.begin());
}

std::uint32_t shown_group(const harness::Outcome& outcome) {
    const properties::Violation* first = nullptr;
    for (const properties::Report& report : outcome.reports)
        if (report.verdict == properties::Verdict::Violated && report.first->group &&
            (first == nullptr || report.first->at < first->at))
            first = &*report.first;
    return first == nullptr ? 0 : *first->group;
}

void find_overlaps(Model& model) {
    std::map<LockId, std::vector<const Belief*>> recent;
    for (const Belief& b : model.beliefs) {
        std::vector<const Belief*>& others = recent[b.lock];
        std::erase_if(others, [&](const Belief* o) { return o->over <= b.from; });
        for (const Belief* o : others) {
            if (o->client == b.client && o->session == b.session) continue;
            const SimTime to = std::min(o->over, b.over);
            if (b.from < to) model.dangers.push_back({b.lock, o->client, b.client, b.from, to});
        }
        others.push_back(&b);
    }
}

Model model_of(const harness::Outcome& outcome, const scenario::Resolved& settings) {
    Model model;
    model.end = SimTime{} + outcome.simulated;
    if (!outcome.log.empty()) model.end = std::max(model.end, outcome.log.back().at);
    const Chronicle log(outcome);
    LeaseTracks leases(model, log);
    ProcessTracks processes(model, settings);
    MessagePairs messages(model);
    const std::uint32_t shown = shown_group(outcome);
    const auto both = [&](const harness::LoggedEvent& logged, const auto& variant) {
        std::visit(
            [&](const auto& event) {
                leases.on(logged.at, logged.actor(), event);
                if (logged.group == world::no_group || logged.group == shown)
                    processes.on(logged.at, logged.process, event);
            },
            variant);
    };
    for (const harness::LoggedEvent& logged : outcome.log) {
        if (const auto* event = std::get_if<events::Event>(&logged.what))
            both(logged, *event);
        else if (const auto* happened = std::get_if<sim::WorldEvent>(&logged.what))
            both(logged, *happened);
        else if (const auto* line = std::get_if<harness::MessageLine>(&logged.what))
            messages.on(logged.at, logged.process, *line);
        else if (const auto* taken = std::get_if<harness::MessageTaken>(&logged.what))
            messages.on(logged.at, logged.process, *taken);
    }
    leases.finish();
    processes.finish();
    messages.finish();
    return model;
}

}  // namespace lockstep::repro::timeline
