#include "tools/repro/explain/delays.hpp"

#include "sim/fault_traits.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <variant>

namespace lockstep::repro {
namespace {

using Ends = std::pair<sim::ProcessId, sim::ProcessId>;
constexpr Duration noticeable = sim::LinkHiccup::noticeable;

DelayTale::Kind kind_of(const sim::LinkHiccup* hiccup) {
    return hiccup != nullptr && hiccup->by_load ? DelayTale::Kind::Load : DelayTale::Kind::Hiccup;
}

class DelayFinder {
public:
    DelayFinder(const Chronicle& log, const scenario::Resolved& settings)
        : log_(log), settings_(settings) {
        for (Place place = 0; place < log.size(); ++place) {
            const sim::ProcessId process = log.process(place);
            if (const auto* taken = std::get_if<harness::MessageTaken>(&log.at(place).what))
                taken_.emplace(taken->number, place);
            if (const auto* reset = log.world_event<sim::LinkWasReset>(place))
                resets_[std::minmax(process, reset->peer)].push_back(place);
        }
    }

    std::vector<DelayTale> find(Place end) {
        for (Place place = 0; place <= end && place < log_.size(); ++place) {
            const auto* line = std::get_if<harness::MessageLine>(&log_.at(place).what);
            if (line != nullptr && !line->is_note && line->dropped.empty()) on_sent(place, *line);
            if (const auto* hiccup = log_.world_event<sim::LinkHiccup>(place))
                on_hiccup(place, *hiccup);
            follow_disk(place);
        }
        for (const auto& [disk, entries] : unstored_)
            if (!entries.empty() && reports_syncs_.contains(disk.first))
                on_sync(entries.front(), sim::SimTime::never());
        std::ranges::stable_sort(all_, {}, &DelayTale::from);
        return std::move(all_);
    }

private:
    struct Unstored {
        Place appended;
        LogIndex index;
        bool on_slow_disk;
    };

    void add(const DelayTale& delay) {
        const auto [last, is_new] = last_.emplace(Ends(delay.process, delay.peer), all_.size());
        if (!is_new && log_.time(delay.from) < all_[last->second].until) {
            all_[last->second].until = std::max(all_[last->second].until, delay.until);
            return;
        }
        last->second = all_.size();
        all_.push_back(delay);
    }

    bool is_server(sim::ProcessId process) const {
        return process.value <= settings_.servers.size();
    }

    /// Returns when a message that nobody received was lost with its connection, or `never`.
    sim::SimTime lost_at(Place sent, const Ends& ends) const {
        Place lost = nowhere;
        if (const auto resets = resets_.find(std::minmax(ends.first, ends.second));
            resets != resets_.end())
            if (const auto next = std::ranges::upper_bound(resets->second, sent);
                next != resets->second.end())
                lost = *next;
        for (const SpanTale& down : log_.downs())
            if ((down.process == ends.first || down.process == ends.second) && down.to > sent)
                lost = std::min(lost, std::max(down.from, sent));
        return lost == nowhere ? sim::SimTime::never() : log_.time(lost);
    }

    /// A message that waits for a paused process has arrived, and the pause has its own step.
    sim::SimTime arrival_of(Place sent, const harness::MessageLine& line) const {
        const auto taken = taken_.find(line.number);
        const Place by = taken == taken_.end() ? log_.size() - 1 : taken->second;
        sim::SimTime arrival =
            taken == taken_.end() ? lost_at(sent, {log_.process(sent), line.to}) : log_.time(by);
        if (line.arrives != sim::SimTime::never()) return std::min(line.arrives, arrival);
        for (const PauseTale& pause : log_.pauses())
            if (pause.process == line.to && pause.from <= by &&
                log_.time(pause.to) >= log_.time(by))
                arrival = std::min(arrival, log_.time(pause.from));
        return arrival;
    }

    /// Returns when the faults on the link ended. The link's trouble can last longer, because it
    /// includes the time until the delayed messages have arrived.
    sim::SimTime end_of_faults(const SpanTale& link_fault, sim::SimTime before) const {
        using enum sim::FaultEffect;
        std::optional<Place> last;
        for (const SpanTale& fault : log_.faults()) {
            if (fault.fault >= settings_.plan.size() || fault.to < link_fault.from ||
                log_.time(fault.from) >= before)
                continue;
            const sim::FaultEffect effect = sim::effect_of(settings_.plan[fault.fault].kind);
            const bool hits_an_end = !fault.process || fault.process == link_fault.process ||
                                     fault.process == link_fault.peer;
            if (hits_an_end && (effect == Cut || effect == Loss || effect == Delay))
                last = std::max(last.value_or(0), fault.to);
        }
        const Place end = std::min(last.value_or(nowhere), link_fault.to);
        return end == nowhere ? sim::SimTime::never() : log_.time(end);
    }

    void on_sent(Place place, const harness::MessageLine& line) {
        const sim::ProcessId from = log_.process(place);
        const sim::LinkModel& link =
            is_server(from) && is_server(line.to) ? settings_.server_link : settings_.client_link;
        const Duration late = link.delay.max + noticeable;
        const sim::SimTime arrival = arrival_of(place, line);
        if (arrival <= log_.time(place) + late) return;
        // The last fault of the link while the message was on its way.
        const SpanTale* fault = nullptr;
        for (const SpanTale& link_fault : log_.troubles())
            if (link_fault.process == from && link_fault.peer == line.to && link_fault.to > place &&
                log_.time(link_fault.from) < arrival &&
                (link_fault.from < place || line.arrives == sim::SimTime::never() ||
                 fault != nullptr))
                fault = &link_fault;
        const auto* hiccup = place > 0 ? log_.world_event<sim::LinkHiccup>(place - 1) : nullptr;
        if (fault == nullptr && line.arrives != sim::SimTime::never())
            add({kind_of(hiccup), from, line.to, place, arrival});
        else if (fault != nullptr && arrival - late > end_of_faults(*fault, arrival))
            add({DelayTale::Kind::AfterFault, from, line.to, place, arrival});
    }

    /// The record of the message follows that of its hiccup.
    void on_hiccup(Place place, const sim::LinkHiccup& hiccup) {
        const sim::ProcessId from = log_.process(place);
        const auto* line = place + 1 < log_.size()
                               ? std::get_if<harness::MessageLine>(&log_.at(place + 1).what)
                               : nullptr;
        if (hiccup.lasts.ns > 0)
            add({kind_of(&hiccup), from, hiccup.peer, place, log_.time(place) + hiccup.lasts});
        else if (line == nullptr || !line->dropped.empty())
            all_.push_back({DelayTale::Kind::Lost, from, hiccup.peer, place, log_.time(place)});
    }

    /// No event tells of a sync, but a replica reports when it appends an entry and when that is
    /// durable. A bug can cause that wait, too, so it counts only if the disk can be so slow.
    void follow_disk(Place place) {
        const sim::ProcessId process = log_.process(place);
        if (const auto* faulty = log_.world_event<sim::DiskTroubled>(place))
            faulty_[process] = faulty->on;
        if (log_.world_event<sim::ProcessStopped>(place) != nullptr ||
            log_.world_event<sim::Paused>(place) != nullptr)
            std::erase_if(unstored_, [&](const auto& disk) { return disk.first.first == process; });
        const auto entries = [&]() -> auto& { return unstored_[{process, log_.at(place).group}]; };
        if (const auto* appended = log_.event<events::Appended>(place))
            entries().push_back({place, appended->index, faulty_[process]});
        if (log_.event<events::Truncated>(place) != nullptr ||
            log_.event<events::SnapshotInstalled>(place) != nullptr)
            entries().clear();
        const auto* durable = log_.event<events::LogDurable>(place);
        if (durable == nullptr) return;
        reports_syncs_.insert(process);
        for (auto& open = entries(); !open.empty() && open.front().index <= durable->index;
             open.pop_front())
            on_sync(open.front(), log_.time(place));
    }

    void on_sync(const Unstored& entry, sim::SimTime durable) {
        const Duration took = std::min(durable, log_.time(nowhere)) - log_.time(entry.appended);
        // An entry may wait for a sync that has begun, then for its own, and then for the folder's.
        const bool is_usual = took <= settings_.disk.sync_max * 3 || settings_.disk.per_kib.ns > 0;
        if (took > noticeable && (entry.on_slow_disk || is_usual))
            add({DelayTale::Kind::SlowSync,
                 log_.process(entry.appended),
                 {},
                 entry.appended,
                 durable});
    }

    const Chronicle& log_;
    const scenario::Resolved& settings_;
    std::map<std::uint64_t, Place> taken_;       ///< by the number of the message
    std::map<Ends, std::vector<Place>> resets_;  ///< the lower process first
    std::map<std::pair<sim::ProcessId, std::uint32_t>, std::deque<Unstored>> unstored_;
    std::map<sim::ProcessId, bool> faulty_;
    std::set<sim::ProcessId> reports_syncs_;
    std::vector<DelayTale> all_;
    std::map<Ends, std::size_t> last_;  ///< places in `all_`
};

}  // namespace

std::vector<DelayTale> delays_in(const Chronicle& log, const scenario::Resolved& settings,
                                 Place end) {
    return DelayFinder(log, settings).find(end);
}

}  // namespace lockstep::repro
