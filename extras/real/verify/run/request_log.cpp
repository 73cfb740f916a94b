#include "extras/real/verify/run/request_log.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "core/base/joined.hpp"
#include "extras/real/verify/run/decoders.hpp"
#include "extras/real/verify/run/excerpt.hpp"

#include <algorithm>
#include <cstring>
#include <span>
#include <utility>

namespace lockstep::real::verify {
namespace {

/// Bytes that follow each other more closely belong together, unless a decoder knows better.
constexpr Duration gap_between_requests = milliseconds(1);
constexpr std::size_t most_open_requests = 256;
constexpr std::size_t longest_gist = 300;
constexpr std::size_t most_names = 32;
/// A word with a digit that has so many hex digits is taken for an ID or a time stamp.
constexpr std::size_t digits_of_an_id = 6;
/// With decimal digits alone, it needs more. A shorter one may well be the number of an order.
constexpr std::size_t digits_of_a_time_stamp = 9;
/// So many requests with one outline may count as new. Then their words are taken for fresh IDs.
constexpr std::size_t most_shapes_of_outline = 24;

std::uint64_t hash_of(std::string_view text, std::uint64_t seed = 0) {
    return hash_bytes(std::as_bytes(std::span(text)), seed);
}

/// Returns a hash of the text, without its numbers of at least so many digits.
std::uint64_t hash_without_numbers(std::string_view text, std::size_t digits) {
    std::string rest;
    while (!text.empty()) {
        const std::string_view number =
            text.substr(0, text.find_first_not_of("0123456789abcdefABCDEF-."));
        const bool is_decimal = number.find_first_not_of("0123456789") == number.npos;
        const bool is_number =
            number.size() >= (is_decimal && digits > 1 ? digits_of_a_time_stamp : digits) &&
            number.find_first_of("0123456789") != number.npos;
        const std::size_t size = std::max<std::size_t>(number.size(), 1);
        rest += is_number ? "#" : text.substr(0, size);
        text.remove_prefix(size);
    }
    return hash_of(rest);
}

/// Returns a hash of the server, the first word and the number of words.
std::uint64_t outline_of(const std::string& server, const std::string& gist) {
    return hash_words(hash_of(server + " " + gist.substr(0, gist.find(' '))),
                      static_cast<std::uint64_t>(std::ranges::count(gist, ' ')));
}

std::string size_text(std::size_t bytes) {
    return fmt::format("{} byte{}", bytes, bytes == 1 ? "" : "s");
}

std::string few_words_of(const Wording& text, const Secrets& secrets) {
    constexpr std::size_t few_words = 40;
    const std::string start = secrets.hidden_in_command(shortened(text.shown, 2'000));
    return "`" + shortened(ShortIds().applied_to(shortened(start, longest_gist)), few_words) + "`";
}

void add_names(Request& request, const std::vector<std::string>& names) {
    for (const std::string& name : names)
        if (const std::uint64_t hash = hash_of_name(name);
            request.names.size() < most_names && !std::ranges::contains(request.names, hash))
            request.names.push_back(hash);
}

void add_place(RequestLog::Noted* noted, bool is_send, std::optional<std::size_t> place) {
    if (noted == nullptr || !place) return;
    std::optional<std::size_t>& first =
        is_send ? noted->hint.first_send : noted->hint.first_receive;
    first = first.value_or(*place);
    (is_send ? noted->hint.last_send : noted->hint.last_receive) = place;
}

}  // namespace

RequestLog::Open RequestLog::open_request(std::string server, bool is_recorded) {
    return {{.who = who_, .number = requests_, .server = std::move(server), .at = site_.now()},
            is_recorded ? &noted_.emplace_back() : nullptr};
}

std::string RequestLog::add(const sandbox::Tap::Bytes& bytes, const Sight& sight) {
    const auto [found, is_new] = connections_.try_emplace(bytes.connection);
    Connection& connection = found->second;
    const bool is_first_send = bytes.is_from_opener && !std::exchange(connection.has_sent, true);
    if (!connection.wire && (is_new || is_first_send))
        connection.wire = decoder_for(bytes.text, bytes.is_from_opener, site_.secrets);
    return bytes.is_from_opener ? add_send(connection, bytes, sight)
                                : add_receive(connection, bytes, sight);
}

std::string RequestLog::add_send(Connection& connection, const sandbox::Tap::Bytes& bytes,
                                 const Sight& sight) {
    std::deque<Open>& all = connection.open;
    const bool counts =
        !connection.sending || site_.now() > *connection.sending + gap_between_requests;
    if (counts) ++requests_;
    if (all.empty() || (connection.wire ? all.back().is_whole : counts)) {
        for (; all.size() >= most_open_requests ||
               (!all.empty() && all.front().replies >= all.front().expected);
             all.pop_front())
            keep(std::move(all.front()));
        all.push_back(open_request(site_.engine.name_of(bytes.peer), sight.place.has_value()));
    }
    Open& open = all.back();
    open.size += bytes.size;
    open.bytes = hash_of(bytes.text, open.bytes);
    Wire::Words words{size_text(open.size)};
    try {
        if (connection.wire) words = connection.wire->request(bytes.text);
    } catch (const Unreadable&) {
        connection.wire.reset();
    }
    if (!connection.wire) open.raw += bytes.text.substr(0, longest_gist - open.raw.size());
    connection.sending = words.is_whole ? std::nullopt : std::optional(site_.now());
    connection.received.reset();
    open.is_whole = words.is_whole;
    open.expected = words.replies;
    Request& request = open.request;
    request.connection = bytes.connection;
    open.text = std::move(words.text);
    open.text.gist = shortened(site_.secrets.gist_of_command(open.text.gist), longest_gist);
    open.few_words = few_words_of(open.text, site_.secrets);
    request.is_routine = words.is_routine;
    request.only_reads = words.only_reads;
    add_names(request, words.names);
    add_place(open.noted, true, sight.place);
    is_news(open, hash_without_numbers(open.text.gist + open.raw, 1));
    if ((counts && sight.strikes(Moment::Request, requests_)) || sight.is_struck)
        request.was_struck = true;
    return open.few_words;
}

std::string RequestLog::add_receive(Connection& connection, const sandbox::Tap::Bytes& bytes,
                                    const Sight& sight) {
    std::deque<Open>& all = connection.open;
    connection.sending.reset();
    std::vector<Wire::Reply> replies;
    try {
        if (connection.wire) replies = connection.wire->replies(bytes.text);
    } catch (const Unreadable&) {
        connection.wire.reset();
    }
    if (!connection.wire) replies.assign(all.size(), {size_text(bytes.size)});
    if (all.empty()) add_unasked(connection, site_.engine.name_of(bytes.peer), sight);
    connection.received = site_.now();
    for (auto reply = replies.begin(); !all.empty();) {
        Open& open = all.front();
        Request& request = open.request;
        if ((!request.answered && sight.strikes(Moment::Reply, request.number)) || sight.is_struck)
            request.was_struck = true;
        request.answered = request.answered.value_or(site_.now());
        open.bytes = hash_of(bytes.text, open.bytes);
        add_place(connection.last = open.noted, false, sight.place);
        connection.last_words = open.few_words;
        if (!connection.wire) {
            open.raw += bytes.text.substr(0, longest_gist);
            open.expected = open.replies + 1;
        }
        for (; reply != replies.end() && open.replies < open.expected; ++reply, ++open.replies) {
            open.routine_replies += reply->was_routine ? 1 : 0;
            if (open.reply.gist.size() < longest_gist)
                open.reply.gist += (open.reply.gist.empty() ? "" : "; ") +
                                   site_.secrets.gist_of_command(reply->text.gist);
            open.reply.show((open.reply.shown.empty() ? "" : "; ") + reply->text);
        }
        if (open.replies < open.expected || (connection.wire && !open.is_whole)) break;
        keep(std::move(open));
        all.pop_front();
        if (reply == replies.end()) break;
    }
    return connection.last_words;
}

/// Takes the bytes for the rest of a reply, or else for a greeting or a notification.
void RequestLog::add_unasked(Connection& connection, const std::string& server,
                             const Sight& sight) {
    if (!connection.received || site_.now() > *connection.received + gap_between_requests) {
        connection.last_words = "";
        connection.last = sight.place ? &noted_.emplace_back() : nullptr;
        if (connection.last == nullptr) return;
        Hint& hint = connection.last->hint;
        hint.signature = hint.shape = hash_of(server);
        hint.is_repeat = !unasked_.insert(hint.signature).second;
    }
    add_place(connection.last, false, sight.place);
}

std::string RequestLog::add(const sandbox::Tap::FileCall& call, std::optional<std::size_t> start,
                            const Sight& sight) {
    ++requests_;
    Open open = open_request("", start || sight.place);
    std::vector<std::string> paths = call.paths;
    for (std::string& path : paths)
        if (path.starts_with(std::string(sandbox::shared_folder) + "/"))
            path.erase(0, sandbox::shared_folder.size() + 1);
    Request& request = open.request;
    request.call = call.name;
    request.path = joined(paths) == sandbox::shared_folder ? "." : shown_value(joined(paths));
    open.text = fmt::format("{} of a shared file: {}", call.name, shown_value(joined(paths)));
    open.reply = call.error == 0 ? "" : std::strerror(call.error);
    request.answered = request.at;
    request.only_reads = !call.changes;
    request.is_stored = call.changes && call.error == 0;
    request.was_struck = sight.strikes(Moment::Reply, requests_) || sight.is_struck;
    add_names(request, paths);
    request.paths = std::move(paths);
    add_place(open.noted, true, start);
    add_place(open.noted, false, sight.place);
    // The bytes of a write are not known, so two writes are never the same exchange.
    open.bytes = hash_of(open.text.gist + open.reply.gist, call.name == "write" ? requests_ : 0);
    const std::string words = few_words_of(open.text, site_.secrets);
    keep(std::move(open));
    return words;
}

void RequestLog::add_write(std::uint64_t id, std::string_view bytes) {
    const auto found = connections_.find(id);
    if (found == connections_.end() || found->second.open.empty()) return;
    Request& request = found->second.open.front().request;
    Wording& changes = found->second.open.front().changes;
    request.is_stored = true;
    if (!found->second.wire) return;
    try {
        const Wire::Words words = found->second.wire->changes(bytes);
        add_names(request, words.names);
        if (!changes.gist.empty()) return;
        changes = words.text;
        changes.gist = shortened(site_.secrets.gist_of_command(changes.gist), longest_gist);
    } catch (const Unreadable&) {
        changes = {};
    }
}

void RequestLog::add_failed_connection(std::string server, bool is_refused) {
    Request request = open_request(std::move(server), false).request;
    request.text = "connect";
    request.reply = is_refused ? "refused" : "no answer";
    request.is_failed_connection = request.only_reads = true;
    request.signature = request.likeness = request.identity =
        hash_of(request.server + request.reply);
    site_.engine.transcript().add(
        "connect", fmt::format("{}  {} -> {}", who_, text_of(request, SIZE_MAX), request.reply));
    const auto last = unreachable_.find(request.server);
    if (last != unreachable_.end() && kept_[last->second].identity == request.identity)
        return kept_[last->second].add_round(request);
    unreachable_[request.server] = kept_.size();
    kept_.push_back(std::move(request));
}

bool RequestLog::is_news(const Open& open, std::uint64_t shape) {
    // Each request comes here twice: when it is sent, and with its reply.
    std::set<std::uint64_t>& shapes = shapes_[outline_of(open.request.server, open.text.gist)];
    const bool is_new = shapes.size() < 2 * most_shapes_of_outline && shapes.insert(shape).second;
    if (is_new) last_news_ = site_.now();
    if (is_new && !who_.empty()) site_.last_news = last_news_;
    return is_new;
}

void RequestLog::put_into_words(Open& open) {
    Request& request = open.request;
    request.text = public_text(open.text, site_.secrets);
    request.reply = public_text(open.reply, site_.secrets);
    request.changes = public_text(open.changes, site_.secrets);
    const std::string line = text_of(request, SIZE_MAX) + " -> " + request.reply +
                             (request.changes.empty() ? "" : "; changes: " + request.changes);
    // Decoded requests are equal even if their bytes differ, as in the number of the message.
    const bool is_decoded = open.raw.empty() && request.call.empty();
    request.identity =
        hash_of(line, is_decoded ? hash_words(open.text.hash, open.reply.hash) : open.bytes);
    site_.engine.transcript().add("request",
                                  fmt::format("{} of {}  {}", request.number, who_, line));
}

void RequestLog::keep(Open open) {
    Request& request = open.request;
    request.is_routine |= open.replies > 0 && open.routine_replies == open.replies;
    if (request.answered) unreachable_.erase(request.server);
    if (!who_.empty()) put_into_words(open);
    const std::string reply = shortened(open.reply.gist, longest_gist);
    const std::string changes = open.changes.gist.empty() ? "" : "; changes: " + open.changes.gist;
    const std::string all =
        fmt::format("{}\n{}\n{}{}{}", request.server, open.text.gist, reply, changes, open.raw);
    request.signature = hash_without_numbers(all, digits_of_an_id);
    request.shape = hash_without_numbers(all, 1);
    request.question = hash_without_numbers(open.text.gist, 1);
    request.is_new = is_news(open, request.shape);
    if (!who_.empty()) site_.loops.add(request);
    if (const std::uint64_t outline = outline_of(request.server, open.text.gist);
        !shapes_[outline].contains(request.shape))
        request.signature = hash_words(outline, hash_without_numbers(reply, 1));
    request.likeness = hash_words(request.signature, hash_without_numbers(request.reply, 1));
    Round& round = rounds_[request.signature];
    request.is_round = std::exchange(round.signatures_then, rounds_.size()) == rounds_.size() &&
                       !request.was_struck;
    note(open);
    if (!request.is_round) {
        round.loop = last_rounds_.size();
        last_rounds_.push_back(nullptr);
    } else if (open.noted != nullptr) {
        last_rounds_[round.loop] = open.noted;
    }
    store(std::move(request), round);
}

/// A program may work for a simulated day. Beyond these limits, the rounds of its loops are only
/// counted, and other requests are shortened.
void RequestLog::store(Request request, Round& round) {
    constexpr std::size_t most_rounds = 10'000;
    constexpr std::size_t most_bytes = 8'000'000;
    const bool is_full = kept_bytes_ > most_bytes;
    if (request.is_round && (++kept_rounds_ > most_rounds || is_full))
        return kept_[round.place].add_round(request);
    for (std::string* part : {&request.text, &request.reply, &request.changes}) {
        if (is_full) *part = excerpt_of(*part, longest_gist);
        kept_bytes_ += part->size();
    }
    round.place = kept_.size();
    kept_.push_back(std::move(request));
}

void RequestLog::note(const Open& open) {
    constexpr std::size_t longest_label = 70;
    constexpr std::uint32_t most_labels = 500;
    if (open.noted == nullptr) return;
    const Request& request = open.request;
    open.noted->names = request.names;
    Hint& hint = open.noted->hint;
    hint.signature = request.signature;
    hint.shape = request.shape;
    hint.request = hash_without_numbers(
        (request.server.empty() ? "" : request.server + ": ") + open.text.gist, digits_of_an_id);
    hint.number = request.number;
    hint.relevance = request.is_routine ? Relevance::Routine : Relevance::Other;
    hint.changes = !request.is_routine && !request.only_reads;
    hint.is_new = request.is_new;
    hint.is_repeat = request.is_round;
    hint.is_idle = exchanges_[open.bytes]++ >= 2 && request.is_round;
    if (!site_.episode.has_faults() || request.number <= most_labels)
        hint.text = text_of(request, longest_label);
}

void RequestLog::forget() {
    shapes_.clear();
    rounds_.clear();
    unreachable_.clear();
    kept_rounds_ = kept_bytes_ = 0;
}

std::vector<Request> RequestLog::finish() {
    for (auto& [id, connection] : connections_)
        for (Open& open : connection.open) keep(std::move(open));
    connections_.clear();
    for (Noted* last : last_rounds_)
        if (last != nullptr) last->hint.is_repeat = false;
    std::vector<Request> all = std::exchange(kept_, {});
    std::ranges::stable_sort(all, {}, &Request::number);
    return all;
}

std::vector<Hint> hints_of(const std::vector<const RequestLog*>& logs,
                           const std::vector<Place>& places,
                           const std::set<std::uint64_t>& checked) {
    std::vector<RequestLog::Noted> all;
    std::set<std::uint64_t> changed;
    for (const RequestLog* log : logs) std::ranges::copy(log->noted(), std::back_inserter(all));
    for (auto& [hint, names] : all) {
        if (hint.last_send && places.at(*hint.last_send).is_stored) hint.changes = true;
        if (hint.changes) changed.insert(names.begin(), names.end());
    }
    std::vector<Hint> hints;
    for (auto& [hint, names] : all) {
        if (hint.changes) hint.relevance = Relevance::Changed;
        for (const std::uint64_t name : names)
            if (hint.relevance != Relevance::Routine && changed.contains(name))
                hint.relevance =
                    std::min(hint.relevance,
                             checked.contains(name) ? Relevance::Checked : Relevance::Changed);
        hints.push_back(std::move(hint));
    }
    std::ranges::stable_sort(hints, {}, [](const Hint& hint) {
        return hint.first_send ? hint.first_send : hint.first_receive;
    });
    return hints;
}

}  // namespace lockstep::real::verify
