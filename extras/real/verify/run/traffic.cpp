#include "extras/real/verify/run/traffic.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "core/base/hash.hpp"

#include <algorithm>
#include <span>
#include <utility>

namespace lockstep::real::verify {
namespace {

/// A run that polls for hours has many more. The search counts those as cases that are left.
constexpr std::size_t most_places = 10'000;
/// What follows the end of such polling matters most, so it has as much room again.
constexpr Duration after_news = seconds(1);

/// What becomes of the bytes that this fault strikes.
sandbox::Tap::Fate fate_under(const RequestFault& fault) {
    using enum sandbox::Tap::Fate;
    if (fault.delay > Duration()) return Note;
    if (fault.kind == FaultKind::Vanish) return Stop;
    if (fault.kind == FaultKind::LostReply || fault.kind == FaultKind::LostRequest ||
        (is_outage(fault.kind) && !is_silent(fault.kind)))
        return Break;
    if (fault.kind == FaultKind::KillBefore) return Drop;
    return holds_send(fault) ? Stop : Note;
}

}  // namespace

Traffic::Traffic(Site& site, Turnstile& turnstile, std::size_t program)
    : log(site, site.name_of(program)),
      site_(site),
      turnstile_(turnstile),
      program_(program),
      history_(program) {}

void Traffic::on_start() {
    is_dying_ = false;
    started_ = site_.now();
    history_ = hash_words(history_, hash_name("start"));
}

void Traffic::close() {
    is_closed_ = true;
    overlaps_.clear();
}

Place Traffic::next_place(bool is_send, std::uint64_t connection) {
    history_ = hash_words(history_, is_send ? 1U : 0U);
    return {.program = program_,
            .is_send = is_send,
            .number = is_send ? ++sends_ : ++receives_,
            .at = site_.now(),
            .connection = connection,
            .history = history_,
            .turn = static_cast<std::uint32_t>(site_.observed.steps.size()),
            .left = site_.now()};
}

std::optional<std::size_t> Traffic::record(const Place& place) {
    std::vector<Place>& places = site_.observed.places;
    if (is_closed_) return std::nullopt;
    const bool is_wanted =
        !site_.episode.choices.is_serial && place.at - site_.last_news < after_news;
    if (places.size() >= (is_wanted ? 2 : 1) * most_places) {
        ++site_.observed.more_places;
        return std::nullopt;
    }
    places.push_back(place);
    return places.size() - 1;
}

bool Traffic::strike(Moment moment, std::uint32_t number, std::uint64_t connection) {
    const std::vector<RequestFault>& faults = site_.episode.choices.faults;
    for (std::size_t i = 0; i < faults.size() && !is_closed_; ++i) {
        const RequestFault& fault = faults[i];
        if (fault.program != program_ || fault.moment != moment || fault.number != number ||
            (connection == 0 && fault.has_place() && traits_of(fault.kind).needs_network))
            continue;
        std::optional<Duration>& struck_at = site_.observed.struck_at.at(i);
        LOCKSTEP_ASSERT(!struck_at, "fault {} strikes twice", i);
        struck_at = site_.now();
        hits.push_back({.fault = fault, .connection = connection, .index = i});
        return true;
    }
    return false;
}

RequestLog::Sight Traffic::sight_at(const Place& place) {
    const std::optional<std::size_t> recorded = record(place);
    const bool is_struck =
        strike(place.is_send ? Moment::Send : Moment::Receive, place.number, place.connection);
    return {recorded, is_struck, [this, connection = place.connection](Moment moment, auto number) {
                return strike(moment, number, connection);
            }};
}

void Traffic::name_hits(std::size_t first, const std::string& words) {
    for (Hit& hit : std::span(hits).subspan(first)) hit.request = words;
}

sandbox::Tap::Fate Traffic::see(const Bytes& bytes) {
    // One large write gives several sends, and the server must not get it without its beginning.
    if (is_dying_ && bytes.is_from_opener) return Fate::Drop;
    history_ = hash_bytes(std::as_bytes(std::span(bytes.text)), history_);
    Place place = next_place(bytes.is_from_opener, bytes.connection);
    place.peer = site_.program_at(bytes.peer);
    place.server = site_.server_at(bytes.peer);
    if (place.peer) callees_.insert(*place.peer);
    const std::size_t old_hits = hits.size();
    const RequestLog::Sight sight = sight_at(place);
    const std::string words = log.add(bytes, sight);
    name_hits(old_hits, words);
    for (Hit& hit : std::span(hits).subspan(old_hits)) hit.peer = bytes.peer;
    Fate fate = hits.size() > old_hits ? fate_under(hits.back().fault) : Fate::Pass;
    if (hits.size() > old_hits && hits.back().fault.kind == FaultKind::Overlap) {
        overlaps_.insert_or_assign(bytes.connection, hits.back());
        hits.pop_back();
    }
    is_dying_ = is_dying_ || fate == Fate::Drop;
    const auto earlier = unanswered_.extract(bytes.connection);
    if (!place.is_send) {
        if (earlier) site_.observed.places[earlier.mapped()].answered = place.at;
        return turnstile_.ends_step(place) && fate == Fate::Pass ? Fate::Note : fate;
    }
    if (!sight.place) return fate;
    unanswered_[bytes.connection] = *sight.place;
    if (site_.episode.choices.is_serial && (fate == Fate::Pass || fate == Fate::Note)) {
        turnstile_.add(*sight.place, words);
        fate = Fate::Stop;
    }
    return fate;
}

bool Traffic::stops_before(sandbox::Pid thread) {
    const std::size_t old_hits = hits.size();
    const RequestLog::Sight sight = sight_at(next_place(true, 0));
    const std::string words = "its next call on a shared file";
    name_hits(old_hits, words);
    begun_calls_.erase(thread);
    if (sight.place) begun_calls_[thread] = *sight.place;
    const bool waits = site_.episode.choices.is_serial && sight.place;
    if (waits) turnstile_.add(*sight.place, words);
    return waits || sight.is_struck;
}

bool Traffic::stops_after(const FileCall& call) {
    history_ = hash_words(hash_bytes(std::as_bytes(std::span(call.name)), history_),
                          static_cast<std::uint64_t>(call.error));
    const Place place = next_place(false, 0);
    std::optional<std::size_t> start;
    if (const auto begun = begun_calls_.extract(call.thread)) start = begun.mapped();
    if (start) site_.observed.places[*start].answered = place.at;
    const std::size_t old_hits = hits.size();
    name_hits(old_hits, log.add(call, start, sight_at(place)));
    return turnstile_.ends_step(place) || hits.size() > old_hits;
}

Duration Traffic::holds_writer(std::uint64_t connection, std::string_view bytes) {
    log.add_write(connection, bytes);
    if (const auto send = unanswered_.find(connection); send != unanswered_.end())
        site_.observed.places[send->second].is_stored = true;
    const auto overlap = overlaps_.extract(connection);
    if (!overlap) return {};
    hits.push_back(overlap.mapped());
    return overlap.mapped().fault.lasts;
}

std::optional<std::size_t> Traffic::choose(const std::vector<sandbox::NodeId>& listeners) {
    const Choices& choices = site_.episode.choices;
    if (!choices.spreads) return std::nullopt;
    if (listeners.size() == 1) return 0;
    std::vector<Route>& routes = site_.observed.routes;
    const std::size_t usual = program_ + choices_++;
    const std::size_t chosen =
        (routes.size() < choices.routes.size() ? choices.routes[routes.size()] : usual) %
        listeners.size();
    if (routes.size() < most_places && !is_closed_)
        routes.push_back(
            {static_cast<std::uint8_t>(chosen), static_cast<std::uint8_t>(listeners.size())});
    return chosen;
}

bool Traffic::stops_at_connect(sandbox::NodeId peer) {
    ++connects_;
    const std::optional<std::size_t> server = site_.server_at(peer);
    if (server && !is_closed_ && servers_called_.insert(*server).second)
        site_.observed.first_connections.push_back(
            {.program = program_, .number = connects_, .at = site_.now(), .server = server});
    if (!strike(Moment::Connect, connects_, 0)) return false;
    hits.back().peer = peer;
    return true;
}

void Traffic::cannot_connect(sandbox::NodeId peer, bool is_refused) {
    ++failed_connections;
    history_ = hash_words(history_, hash_name("no connection"));
    if (!is_closed_ && site_.observed.attempts.size() < most_places)
        site_.observed.attempts.push_back({program_, site_.now(), started_});
    log.add_failed_connection(site_.engine.name_of(peer), is_refused);
}

void Traffic::misses(sandbox::NodeId peer, std::string_view way) {
    site_.warn_of_unseen(site_.name_of(program_),
                         fmt::format("to {} through {}", site_.engine.name_of(peer), way), "");
}

}  // namespace lockstep::real::verify
