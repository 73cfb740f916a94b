#include "tools/repro/explain/overload.hpp"

#include "core/base/format.hpp"
#include "core/base/in_seconds.hpp"
#include "support/text/text.hpp"
#include "tools/repro/explain/traces/traces.hpp"

#include <algorithm>
#include <variant>

namespace lockstep::repro {
namespace {

/// Returns how long the message that a server took at this place had waited for its processor.
Duration wait_for_processor(const Telling& t, Place place) {
    const auto* taken = std::get_if<harness::MessageTaken>(&t.log.at(place).what);
    const sim::ProcessId server = t.log.process(place);
    if (taken == nullptr || server.value > t.settings.servers.size()) return {};
    const Place sent = t.log.sending_of(taken->number);
    if (sent == nowhere) return {};
    sim::SimTime since =
        std::min(std::get<harness::MessageLine>(t.log.at(sent).what).arrives, t.log.time(place));
    // A pause has its own step, and a cut may hold a message beyond its planned arrival.
    for (const PauseTale& pause : t.log.pauses())
        if (pause.process == server && pause.from < place)
            since = std::max(since, t.log.time(std::min(pause.to, place)));
    for (const SpanTale& link_fault : t.log.troubles())
        if (link_fault.process == taken->from && link_fault.peer == server &&
            link_fault.from < place)
            since = std::max(since, t.log.time(std::min(link_fault.to, place)));
    return t.log.time(place) - since;
}

}  // namespace

void tell_overload(Telling& t) {
    if (t.settings.message_cost == Duration()) return;
    Place slowest = nowhere;
    Duration longest;
    for (Place place = std::min(t.at + 1, t.log.size()); place-- > 0;) {
        if (t.violation.at - t.log.time(place) > t.settings.election_max) break;
        if (const Duration waited = wait_for_processor(t, place); waited > longest) {
            slowest = place;
            longest = waited;
        }
    }
    // A request and its answer both wait. So from here on, the waits alone can cause an election.
    if (longest * 2 < t.settings.election_min) return;
    const sim::ProcessId sender = std::get<harness::MessageTaken>(t.log.at(slowest).what).from;
    t.step(slowest, Rank::Needed,
           fmt::format(
               "DELAY: only now reads a message from {}, which has waited {} for its processor",
               t.name(sender), span_in_seconds(longest)));
    t.steps[slowest].tells_delay = true;
    add_fact(t,
             fmt::format("Messages waited up to {} at {}, because each takes {} of its processor "
                         "(cluster.message_cost).",
                         span_in_seconds(longest), t.words.who(slowest),
                         text::span_text(t.settings.message_cost)));
    if (t.looks_like.empty()) t.looks_like = "an overloaded server";
}

}  // namespace lockstep::repro
