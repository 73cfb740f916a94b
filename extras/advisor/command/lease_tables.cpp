#include "extras/advisor/command/lease_tables.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/page/plot_spots.hpp"

#include <algorithm>
#include <cmath>
#include <vector>

namespace lockstep::advisor::command {
namespace {

using text::Table;
using text::Tone;

constexpr int widest_bar = 8;

std::string length(Duration d) {
    return length_text(d);
}

std::string spread(const lease::Interval& interval) {
    if (std::isinf(interval.high)) return fmt::format("over {}", lease::number_text(interval.low));
    return fmt::format("{}-{}", lease::number_text(interval.low),
                       lease::number_text(interval.high));
}

/// Formats how long something takes, in seconds. Returns "-" if it never happened.
std::string takes(const Figure& figure) {
    return happened(figure) ? lease::number_text(figure.value) : "-";
}

/// Returns a bar on a logarithmic scale, because the counts differ by powers of ten. Each character
/// stands for a factor of 2.
std::string losses_bar(double losses, double most) {
    if (losses <= 0) return "";
    const double steps = widest_bar + std::log2(losses / most);
    return std::string(static_cast<std::size_t>(std::clamp(steps, 1.0, double{widest_bar})), '#');
}

std::string share_bar(double value, double most) {
    if (!(most > 0)) return "";
    return std::string(static_cast<std::size_t>(std::ceil(value / most * widest_bar)), '#');
}

using Row = TableRow;

/// Returns the last column: why the setting is marked, or the name of the system that has it.
Table::Cell mark_of(const Row& row) {
    const std::string& name = row.result->setting.name;
    if (!row.role) return {name};
    switch (*row.role) {
        case Role::Unlisted:
            return {"<- better, not listed", Tone::Warn};
        case Role::Known:
            return {name, Tone::Faint};
        case Role::Now:
            return {"<- now", Tone::Warn};
        case Role::Nearest:
            return {"<- nearest", Tone::Plain};
        case Role::Chosen:
            break;
    }
    return {fmt::format("<- {}", role_name(*row.role)), Tone::Good};
}

/// Returns true if the settings differ in the lock delay.
bool delays_differ(const Sweep& sweep) {
    return std::ranges::contains(sweep.axes, "lock-delay");
}

std::string deciding_table(const Sweep& sweep, const std::vector<Row>& rows,
                           const text::Paint& paint) {
    const bool delays = delays_differ(sweep);
    using Align = Table::Align;
    Table table({Align::Right, Align::Right, Align::Right, Align::Right, Align::Left, Align::Right,
                 Align::Right, Align::Right, Align::Left, Align::Right, Align::Right, Align::Left});
    table.row({column_head("lease"), column_head("deadline"), column_head("renew"),
               column_head("expired"), column_head(""), column_head("simulation"),
               column_head("data"), column_head("crash p99"), column_head(""),
               column_head(delays ? "lock delay" : "graceful"), column_head("outage"),
               column_head("")});
    table.row({column_head("s"), column_head("s"), column_head("s"), column_head("a month"),
               column_head(""), column_head("95%"), column_head("95%"), column_head("s"),
               column_head(""), column_head("s"), column_head("survived s"), column_head("")});
    double losses = 0;
    double crash = 0;
    for (const Row& row : rows) {
        losses = std::max(losses, row.result->figures.losses.value);
        crash = std::max(crash, row.result->figures.crash_p99.value);
    }
    for (const Row& row : rows) {
        const lease::Setting& setting = row.result->setting;
        const Figures& f = row.result->figures;
        table.row({{length(setting.lease), Tone::Strong},
                   {length(setting.stops_working_after())},
                   {length(setting.renew_every)},
                   {lease::number_text(f.losses.value), Tone::Strong},
                   {losses_bar(f.losses.value, losses), Tone::Bad},
                   {spread(f.losses.simulation)},
                   {data_text(sweep, f.losses)},
                   {takes(f.crash_p99), Tone::Strong},
                   {share_bar(f.crash_p99.value, crash), Tone::Warn},
                   {delays ? length(setting.lock_delay) : takes(f.release_p99)},
                   {length(f.outage_borne)},
                   mark_of(row)});
    }
    return table.text(paint);
}

std::string other_table(const std::vector<Row>& rows, const text::Paint& paint) {
    using Align = Table::Align;
    std::vector<Align> columns(12, Align::Right);
    columns.push_back(Align::Left);
    Table table(columns);
    table.row({column_head("lease"), column_head("stopped"), column_head("taken"),
               column_head("refused"), column_head("double"), column_head("crash"),
               column_head("crash"), column_head("release"), column_head("no"),
               column_head("renewals"), column_head("failover"), column_head("skew"),
               column_head("")});
    table.row({column_head(""), column_head("working"), column_head("over"), column_head("writes"),
               column_head("belief"), column_head("p50"), column_head("worst"),
               column_head("worst"), column_head("holder"), column_head("/s/1000"),
               column_head("adds"), column_head("survived"), column_head("")});
    table.row({column_head("s"), column_head("a month"), column_head("a month"),
               column_head("a month"), column_head("s a year"), column_head("s"), column_head("s"),
               column_head("s"), column_head("share"), column_head(""), column_head("s"),
               column_head("ratio"), column_head("")});
    for (const Row& row : rows) {
        const Figures& f = row.result->figures;
        table.row({{length(row.result->setting.lease), Tone::Strong},
                   {lease::number_text(f.stood_down.value)},
                   {lease::number_text(f.taken_over.value)},
                   {lease::number_text(f.refused_writes.value)},
                   {lease::number_text(f.double_belief.value)},
                   {takes(f.crash_p50)},
                   {takes(f.crash_worst)},
                   {takes(f.release_worst)},
                   {fmt::format("{:.2e}", f.without_holder.value)},
                   {lease::number_text(f.renewals.value)},
                   {takes(f.failover_adds)},
                   {fmt::format("{:.3f}", f.skew_ratio)},
                   mark_of(row)});
    }
    return table.text(paint);
}

/// Shows the inputs as the program understood them, so that the user can check them.
std::string inputs_table(const Sweep& sweep, const text::Paint& paint) {
    using Align = Table::Align;
    Table table({Align::Left, Align::Left, Align::Left});
    for (const Input& input : sweep.inputs)
        table.row({{input.name, Tone::Faint}, {text::printable(input.said)}, {input.about}});
    Duration shortest = Duration::max();
    Duration longest{};
    for (const SettingResult& one : sweep.results) {
        shortest = std::min(shortest, one.simulated);
        longest = std::max(longest, one.simulated);
    }
    table.row({{"simulated", Tone::Faint},
               {shortest == longest && sweep.whole
                    ? text::long_span_text(sweep.span)
                    : fmt::format("{} to {}", text::long_span_text(shortest),
                                  text::long_span_text(longest))},
               {fmt::format("of each setting, seed {}", sweep.seed)}});
    return table.text(paint);
}

}  // namespace

Table::Cell column_head(const char* text) {
    return {text, Tone::Faint};
}

std::string lease_tables(const Sweep& sweep, const Conclusions& conclusions,
                         const text::Paint& paint) {
    const auto rows = table_rows(sweep, conclusions);
    // The last column contains these names.
    const std::string known =
        sweep.marked.empty()
            ? ""
            : "  " +
                  paint(Tone::Faint,
                        "A name means that this system has these default settings. The system "
                        "itself was not simulated, and these rows are never recommended.") +
                  "\n";
    return inputs_table(sweep, paint) + "\n" + deciding_table(sweep, rows, paint) + "\n" +
           other_table(rows, paint) + known;
}

}  // namespace lockstep::advisor::command
