#include "tools/lease/month/cells.hpp"

#include "tools/lease/settings/statistics.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace lockstep::lease::month {
namespace {

using scenario::DurationRange;

double share_of(const DurationRange& band, const DurationRange& all) {
    return all.min == all.max ? 1 : in_seconds(band.max - band.min) / in_seconds(all.max - all.min);
}

/// Cuts the range at those edges that lie within it.
std::vector<DurationRange> bands_of(const DurationRange& range, const std::set<Duration>& edges) {
    std::vector<DurationRange> bands{range};
    for (const Duration edge : edges)
        if (edge > range.min && edge < range.max)
            bands.push_back({edge, std::exchange(bands.back().max, edge)});
    return bands;
}

class CellMaker {
public:
    CellMaker(const Fleet& fleet, const FaultFree& fault_free, const std::vector<RowTimes>& rows,
              std::vector<Cell>& cells)
        : fleet_(fleet), fault_free_(fault_free), rows_(rows), cells_(cells), terms_(rows.size()) {}

    void add(const Hazard& hazard) {
        const bool is_shared = hazard.hits_one_worker && hazard.is_pause();
        if (is_shared) add_survived_pauses(hazard);
        const bool depends_on_length =
            hazard.hits_one_worker ? !hazard.is_crash() : !hazard.hits_one_server;
        for (std::size_t i = 0; i < rows_.size(); ++i) {
            const RowTimes& row = rows_[i];
            for (const DurationRange& band :
                 bands_of(hazard.length, {depends_on_length ? row.survived : Duration{}})) {
                const bool is_survived = band.max <= row.survived;
                if (is_shared && is_survived) continue;
                add_roles({.hazard = &hazard,
                           .band = band,
                           .sampled_in = row,
                           .may_interrupt = depends_on_length && !is_survived},
                          {i});
            }
        }
    }

    std::vector<std::vector<Term>> terms() && { return std::move(terms_); }

private:
    /// A pause that a lease survives costs the same with each such lease.
    void add_survived_pauses(const Hazard& hazard) {
        std::set<Duration> edges;
        for (const RowTimes& row : rows_) edges.insert(row.survived);
        for (const DurationRange& band : bands_of(hazard.length, edges)) {
            std::vector<std::size_t> survivors;
            for (std::size_t i = 0; i < rows_.size(); ++i)
                if (band.max <= rows_[i].survived) survivors.push_back(i);
            if (survivors.empty()) continue;
            const std::size_t cheapest =
                std::ranges::min(survivors, {}, [this](std::size_t i) { return rows_[i].effort; });
            add_roles(
                {.hazard = &hazard, .band = band, .sampled_in = rows_[cheapest], .is_shared = true},
                survivors);
        }
    }

    void add_roles(const Cell& model, const std::vector<std::size_t>& rows) {
        const Hazard& hazard = *model.hazard;
        for (std::size_t number = 0; number <= worker_roles; ++number) {
            const auto role = static_cast<Role>(number);
            if ((role == Role::Everybody) == hazard.hits_one_worker ||
                fault_free_.workers(role) == 0)
                continue;
            for (const std::size_t row : rows)
                terms_[row].push_back(
                    {cells_.size(), hazard.a_month * share_of(model.band, hazard.length)});
            Cell& cell = cells_.emplace_back(model);
            cell.role = role;
            cell.may_interrupt = cell.may_interrupt && is_holder(role);
            // A client may need some time to recover from a short partition.
            cell.is_unproven = hazard.hits_one_worker
                                   ? is_holder(role) && !hazard.is_pause() && !hazard.is_crash()
                                   : !hazard.hits_one_server;
            if (role != Role::Everybody) space(cell);
        }
    }

    /// At most a tenth of the locks and of the workers are disturbed at once.
    void space(Cell& cell) const {
        const std::size_t places =
            std::min<std::size_t>(fleet_.locks, fleet_.fault_free.cluster.clients);
        cell.lanes = std::max<std::int64_t>(1, static_cast<std::int64_t>(places / 10));
        if (cell.role == Role::Idle && (cell.hazard->is_pause() || cell.hazard->is_crash()))
            cell.lanes = std::max(cell.lanes,
                                  static_cast<std::int64_t>(fault_free_.workers(cell.role) / 10));
        // What a waiter costs depends on the holder's progress, and an incident can restart a job.
        if (cell.lanes == 1 && cell.role >= Role::FirstWaiter) cell.gap = fleet_.job;
        // Attempts that are closer than a job would mostly hit its beginning.
        const double most = std::min({20.0, 1 / fault_free_.presence(cell.role),
                                      in_seconds(cell.slot_time()) / in_seconds(fleet_.job)});
        cell.attempts_in_a_slot = std::max<std::int64_t>(1, static_cast<std::int64_t>(most));
    }

    const Fleet& fleet_;
    const FaultFree& fault_free_;
    const std::vector<RowTimes>& rows_;
    std::vector<Cell>& cells_;
    std::vector<std::vector<Term>> terms_;
};

}  // namespace

Attempt Cell::attempt(Duration length) const {
    const Duration expiry = sampled_in.expiry;
    Duration reach;
    if (role == Role::Everybody) {
        // Clients notice a dead server at once, but may wait for a silent one.
        if (hazard->hits_one_server)
            length = std::min(length, hazard->is_crash() ? sampled_in.election
                                                         : std::max(seconds(30), expiry * 2));
        const Duration outage =
            (hazard->hits_one_server ? Duration{} : length) + sampled_in.election;
        reach =
            length + sampled_in.election + (outage > sampled_in.survived ? expiry * 2 : Duration{});
    } else if (is_shared) {
        reach = length;
    } else if (hazard->is_pause() || hazard->is_crash()) {
        length = std::min(length, expiry);
        reach = expiry + sampled_in.call;
    } else {
        // A late renewal can keep the lock of a worker that has given up.
        reach = length + expiry;
    }
    if (!may_interrupt || !hazard->is_pause()) return {0, role, {}, length, reach};
    return {0, role, {}, length, reach, band.min, band.max};
}

Duration Cell::slot_time() const {
    const Duration rest = lanes == 1 ? sampled_in.renewal : Duration{};
    return (attempt((band.min + band.max) / 2).reach + rest + (sampled_in.cycle + gap) / 2) / lanes;
}

std::uint64_t Cell::first_slots() const {
    if (is_unproven && role != Role::Everybody) return 60;
    if (may_interrupt) return 30;
    return role == Role::WantedHolder || role == Role::FirstWaiter || role == Role::Everybody ? 20
                                                                                              : 10;
}

double FaultFree::workers_in(const Census& census, Role role) {
    if (role == Role::Everybody) return 1;
    return in_seconds(census.spent.at(std::to_underlying(role))) / in_seconds(census.length);
}

double FaultFree::workers(Role role) const {
    double sum = 0;
    for (const Census& census : censuses) sum += workers_in(census, role);
    return sum / static_cast<double>(censuses.size());
}

double FaultFree::presence(Role role) const {
    double sum = 0;
    for (const Census& census : censuses)
        sum += in_seconds(census.present.at(std::to_underlying(role))) / in_seconds(census.length);
    return sum / static_cast<double>(censuses.size());
}

std::vector<std::vector<Term>> add_cells(const Fleet& fleet, const FaultFree& fault_free,
                                         const std::vector<RowTimes>& rows,
                                         std::vector<Cell>& cells) {
    CellMaker maker(fleet, fault_free, rows, cells);
    for (const Hazard& hazard : fleet.hazards) maker.add(hazard);
    return std::move(maker).terms();
}

}  // namespace lockstep::lease::month
