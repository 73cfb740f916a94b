#include "extras/real/verify/run/turnstile.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::real::verify {
namespace {

/// A request without a reply after this time blocks in the server, or will get none.
constexpr Duration longest_step = milliseconds(10);

}  // namespace

void Turnstile::add(std::size_t place, std::string words) {
    LOCKSTEP_ASSERT(site_.episode.choices.is_serial && site_.observed.places.at(place).is_send,
                    "place={}", place);
    waiting_.push_back({place, std::move(words)});
}

bool Turnstile::ends_step(const Place& receive) {
    if (!step_ || step_->program != receive.program || step_->connection != receive.connection)
        return false;
    step_.reset();
    return true;
}

void Turnstile::drop_calls_of(std::size_t program) {
    std::erase_if(waiting_, [&](const Waiting& one) {
        return place_of(one).program == program && place_of(one).is_file();
    });
}

bool Turnstile::holds_machine(std::size_t program) const {
    return std::ranges::any_of(waiting_, [&](const Waiting& one) {
        return place_of(one).program == program && place_of(one).is_file();
    });
}

bool Turnstile::follows_order() const {
    return site_.observed.has_followed_order &&
           site_.observed.steps.size() < site_.episode.choices.order.size();
}

/// Returns the end of the queue if the send whose turn it is has not come yet.
Turnstile::Queue::const_iterator Turnstile::next() const {
    if (!follows_order()) return waiting_.begin();
    const Turn& turn = site_.episode.choices.order[site_.observed.steps.size()];
    const auto found = std::ranges::find(waiting_, turn, [&](const Waiting& one) {
        return Turn{place_of(one).program, place_of(one).number};
    });
    // No send overtakes another one on its connection.
    const bool overtakes = found != waiting_.end() && !place_of(*found).is_file() &&
                           std::any_of(waiting_.begin(), found, [&](const Waiting& one) {
                               return place_of(one).connection == place_of(*found).connection;
                           });
    return overtakes ? waiting_.end() : found;
}

Duration Turnstile::end_of_patience() const {
    return place_of(waiting_.front()).at + std::max(site_.episode.choices.patience, longest_hiccup);
}

std::optional<Duration> Turnstile::next_time() const {
    if (waiting_.empty()) return std::nullopt;
    if (next() == waiting_.end()) return end_of_patience();
    return step_ ? step_->left + longest_step : site_.now();
}

void Turnstile::act() {
    while (!waiting_.empty()) {
        const auto one = next();
        if (one == waiting_.end()) {
            if (site_.now() < end_of_patience()) return;
            site_.observed.has_followed_order = false;
            continue;
        }
        const Place& place = place_of(*one);
        if (step_ && site_.now() < step_->left + longest_step &&
            (place.is_file() || place.connection != step_->connection))
            return;
        release(one);
    }
}

void Turnstile::release(const Queue::const_iterator& one) {
    Observed& observed = site_.observed;
    Place& place = place_of(*one);
    place.left = site_.now();
    const Duration held = place.left - place.at;
    observed.longest_hold = std::max(observed.longest_hold, held);
    if (held > longest_hiccup) {
        delayed_.insert(place.program);
        site_.tell({Happening::Kind::FaultBegins,
                    {},
                    site_.name_of(place.program),
                    fmt::format("{} was held up for {}", one->words, length_text(held))});
    }
    if (!place.is_file()) site_.engine.world().release_one(place.connection);
    observed.steps.push_back(one->place);
    step_ = place;
    waiting_.erase(one);
}

}  // namespace lockstep::real::verify
