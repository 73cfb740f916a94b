#include "extras/compare/legend.hpp"
#include "extras/compare/queues.hpp"

#include <cmath>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::compare {
namespace {

using text::Table;
using text::Tone;

constexpr const char* explanation =
    "One client after another holds the lock for 1 s, and the others wait. A woken client learns "
    "of the release and asks the service again. Nobody is woken if clients poll, or if the service "
    "itself gives the lock to the next one. The messages are those of one turn: from one release "
    "to the next.";

}  // namespace

std::string queues_text(const Comparison& comparison, const text::Printing& how) {
    std::string out;
    for (std::size_t row = 0; row < comparison.rows.size(); ++row) {
        const Costs& costs = comparison.costs[row];
        Table table(std::vector(3, Table::Align::Right));
        table.row({{"waiting", Tone::Faint}, {"woken", Tone::Faint}, {"messages", Tone::Faint}});
        for (const Queue& queue : costs.queues) {
            const auto cell = [&](double value) {
                if (queue.effort.hand_overs.empty()) return Table::Cell{"-"};
                return Table::Cell{text::grouped(static_cast<std::uint64_t>(std::llround(value)))};
            };
            table.row({{text::grouped(queue.waiters)},
                       cell(queue.effort.woken_per_release()),
                       cell(costs.messages_per_turn(queue.effort))});
        }
        out += how.paint(Tone::Strong, full_name(comparison.rows[row])) + "\n" +
               table.text(how.paint, "  ", how.width) + "\n";
    }
    return out + text::wrapped(explanation, 0, how.width, how.paint, Tone::Faint) + "\n";
}

}  // namespace lockstep::compare
