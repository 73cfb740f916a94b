// Lists all interleavings of serial runs, each once.
//
// A serial run follows a chosen order, and then lets the oldest send go first. For each step after
// that order, a new case keeps the steps before it, and then takes a later send instead. If a and b
// send twice each, the first run may be a1 b1 a2 b2. It gives the orders {b1}, {a1 a2} and
// {a1 b1 b2}. The run of {b1} is b1 a1 b2 a2, and gives {b1 b2} and {b1 a1 a2}. These are all six.
#include "core/base/hash.hpp"
#include "extras/real/verify/search/case_list.hpp"
#include "extras/real/verify/search/ranks.hpp"

#include <algorithm>

namespace lockstep::real::verify {
namespace {

/// True if the program could not have sent `later` while `earlier` was held back.
bool must_follow(const Place& later, const Place& earlier) {
    return later.program == earlier.program &&
           (later.connection == earlier.connection || earlier.is_file() ||
            (earlier.answered && *earlier.answered <= later.at));
}

/// For each place: how many steps were over when something last reached its program. A send that
/// overtakes those steps probably waits in vain for what they have caused.
std::vector<std::size_t> causes_in(const Observed& run) {
    std::map<std::size_t, std::size_t> reached;
    std::vector<std::size_t> all;
    auto step = run.steps.begin();
    for (const Place& place : run.places) {
        for (; step - run.steps.begin() < place.turn; ++step)
            if (const auto& peer = run.places[*step].peer)
                reached[*peer] = static_cast<std::size_t>(step - run.steps.begin()) + 1;
        if (!place.is_send) reached[place.program] = place.turn;
        all.push_back(reached[place.program]);
    }
    return all;
}

}  // namespace

bool CaseList::has_interleavings() const {
    const Place* last = nullptr;
    for (const Place& place : first_.places) {
        if (!place.is_send) continue;
        if (last != nullptr && !must_follow(place, *last)) return true;
        last = &place;
    }
    return application_.programs() > 1;
}

void CaseList::add_after_serial(const Source& source) {
    const Observed& run = source.run;
    // The send that was to come first depends on one that was held back. There is no such order.
    if (!run.has_followed_order) return;
    const Origin& origin = *source.from;
    const Choices& choices = origin.episode.choices;
    add_swaps(source);
    frontier_.add_unlisted(Lane::Interleavings, run.more_places);
    if (origin.faults > 0) return add_further_faults(source);
    // The earlier places are those of the run that this one comes from.
    for (std::size_t i = 0; i < run.places.size(); ++i)
        if (run.places[i].turn + 1 >= choices.order.size())
            add_all_faults(source, i,
                           {Lane::FaultsInInterleavings,
                            (origin.swaps == 0 ? swaps_of_usual_order : origin.swaps) *
                                    per_step_in_interleaving +
                                per_step_in_interleaving *
                                    static_cast<std::uint32_t>(source.relevance_at(i))});
    for (std::size_t i = choices.routes.size(); choices.order.empty() && i < run.routes.size(); ++i)
        for (std::uint8_t listener = 0; listener < run.routes[i].listeners; ++listener)
            if (listener != run.routes[i].chosen)
                frontier_.add({OtherRoute{source.from, i, listener},
                               {Lane::Interleavings, per_swap * origin.swaps + 1},
                               hash_words(origin.key, hash_name("route"), i, listener)});
}

void CaseList::add_swaps(const Source& source) {
    const Observed& run = source.run;
    const Origin& origin = *source.from;
    const std::size_t fixed = origin.episode.choices.order.size();
    const auto step = [&](std::size_t i) -> const Place& { return run.places[run.steps[i]]; };
    const auto is_relevant = [&](std::size_t i) {
        return source.relevance_at(run.steps[i]) <= Relevance::Changed;
    };
    std::vector<Duration> oldest(run.steps.size() + 1,
                                 Duration::max());  // of the sends from there on
    for (std::size_t i = run.steps.size(); i-- > 0;)
        oldest[i] = std::min(oldest[i + 1], step(i).at);
    std::size_t solo = 0;  // so many first steps are those of one program
    while (solo < run.steps.size() && step(solo).program == step(0).program) ++solo;
    const std::vector<std::size_t> causes = causes_in(run);
    for (std::size_t later = fixed + 1; later < run.steps.size(); ++later) {
        const Place& send = step(later);
        for (std::size_t turn = later; turn-- > fixed;) {
            if (must_follow(send, step(turn))) break;
            const Duration wait = std::max(send.at - oldest[turn], {});
            const bool is_long = wait > longest_hiccup / 2;
            const bool starts_others_late =
                is_long && origin.faults == 0 && step(turn).program != send.program &&
                !application_.is_service(step(turn).program) &&
                (turn == 0 || (turn <= solo && step(0).program == send.program));
            // That would be a late request, which the user has ruled out.
            if (!starts_others_late && wait > application_.longest_hold()) continue;
            const std::uint32_t rank =
                per_swap * origin.swaps +
                (is_relevant(later) && is_relevant(turn) ? 0 : swap_of_other_data) +
                (is_long && !starts_others_late ? swap_with_long_wait : 0) +
                (turn < causes[run.steps[later]] ? swap_before_its_cause : 0);
            const Turn next{send.program, send.number};
            frontier_.add({Swap{source.from, static_cast<std::uint32_t>(turn), next, wait,
                                starts_others_late},
                           origin.faults == 0
                               ? Priority{Lane::Interleavings, rank}
                               : Priority{Lane::FaultsInInterleavings, rank + swap_after_fault},
                           hash_words(origin.key, hash_words(source.order_keys[turn], next.program,
                                                             next.send))});
        }
    }
}

}  // namespace lockstep::real::verify
