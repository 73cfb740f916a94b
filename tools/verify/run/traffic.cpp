#include "tools/verify/run/traffic.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "tools/verify/run/decoders.hpp"

#include <algorithm>
#include <cctype>
#include <span>
#include <utility>

namespace lockstep::adapter {
namespace {

/// Bytes that follow each other more closely belong to one request, unless that is known to be
/// whole.
constexpr Duration gap_between_requests = milliseconds(1);
constexpr std::size_t most_open_requests = 256;
constexpr std::size_t longest_text = 300;
/// A word with a digit that has so many hex digits is taken for an ID or a time stamp.
constexpr std::size_t digits_of_an_id = 6;
/// With decimal digits alone, it needs more. A shorter one may well be the number of an order.
constexpr std::size_t digits_of_a_time_stamp = 9;
/// So many requests with one outline may count as new. Then their words are taken for fresh IDs.
constexpr std::size_t most_shapes_of_outline = 24;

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
    return hash_bytes(std::as_bytes(std::span(rest)));
}

/// Returns a hash of the server, the first word and the number of words.
std::uint64_t outline_of(const Asked& asked) {
    const std::string verb = asked.server + " " + asked.text.substr(0, asked.text.find(' '));
    return hash_words(hash_bytes(std::as_bytes(std::span(verb))),
                      static_cast<std::uint64_t>(std::ranges::count(asked.text, ' ')));
}

std::string size_text(std::size_t bytes) {
    return fmt::format("{} byte{}", bytes, bytes == 1 ? "" : "s");
}

}  // namespace

std::string text_of(const Asked& asked, std::size_t most) {
    return (asked.server.empty() ? "" : asked.server + ": ") + shortened(asked.text, most);
}

sandbox::Tap::Fate Traffic::see(const Bytes& bytes) {
    const auto [found, is_new] = connections_.try_emplace(bytes.connection);
    Connection& connection = found->second;
    if (is_new)
        connection.wire = verify::decoder_for(bytes.text, bytes.is_from_opener, around_.secrets);
    if (!bytes.is_from_opener) return on_reply(connection, bytes);
    return on_request(connection, bytes) ? Fate::Stop : Fate::Pass;
}

/// Returns true if a strike meets these bytes.
bool Traffic::on_request(Connection& connection, const Bytes& bytes) {
    const Duration now = around_.now();
    const bool begins = connection.open.empty() || !connection.sending ||
                        now > *connection.sending + gap_between_requests;
    if (begins) {
        while (connection.open.size() >= most_open_requests ||
               (!connection.open.empty() && connection.open.front().missing_replies == 0)) {
            keep(std::move(connection.open.front().asked));
            connection.open.pop_front();
        }
        connection.open.push_back(
            {{worker_, ++requests_, around_.name_of(bytes.peer), "", "", now}});
        connection.size = 0;
    }
    connection.size += bytes.size;
    Wire::Words words{size_text(connection.size)};
    try {
        if (connection.wire) words = connection.wire->request(bytes.text);
    } catch (const Unreadable&) {
        connection.wire.reset();
    }
    connection.sending = words.is_whole ? std::nullopt : std::optional(now);
    Open& open = connection.open.back();
    open.asked.text = shortened(around_.secrets.hidden_in_command(words.text), longest_text);
    open.asked.is_routine = words.is_routine;
    open.missing_replies = words.replies;
    is_news(open.asked, hash_without_numbers(open.asked.text, 1));
    return begins && strike(open.asked, false, bytes.connection) != nullptr;
}

sandbox::Tap::Fate Traffic::on_reply(Connection& connection, const Bytes& bytes) {
    connection.sending.reset();
    std::vector<Wire::Reply> replies;
    try {
        if (connection.wire) replies = connection.wire->replies(bytes.text);
    } catch (const Unreadable&) {
        connection.wire.reset();
    }
    if (!connection.wire) replies.assign(connection.open.size(), {size_text(bytes.size)});
    Fate fate = Fate::Pass;
    for (auto reply = replies.begin(); !connection.open.empty();) {
        Open& open = connection.open.front();
        Asked& asked = open.asked;
        if (!asked.answered) {
            asked.answered = around_.now();
            if (const Strike* hit = strike(asked, true, bytes.connection))
                fate =
                    std::max(fate, hit->trouble == Trouble::LostReply ? Fate::Break : Fate::Stop);
        }
        for (; reply != replies.end() && open.missing_replies > 0; ++reply) {
            --open.missing_replies;
            asked.is_routine =
                asked.is_routine || (reply->was_routine && open.missing_replies == 0);
            if (asked.reply.size() < longest_text)
                asked.reply += (asked.reply.empty() ? "" : "; ") +
                               around_.secrets.hidden_in_command(reply->text);
        }
        if (open.missing_replies > 0) break;
        keep(std::move(asked));
        connection.open.pop_front();
        if (reply == replies.end()) break;
    }
    return fate;
}

bool Traffic::stops_after(std::string_view call) {
    Asked asked{worker_, ++requests_,  "", fmt::format("{} of a shared file", call),
                "",      around_.now()};
    asked.answered = asked.at;
    const bool stops = strike(asked, true, std::nullopt) != nullptr;
    keep(std::move(asked));
    return stops;
}

const Strike* Traffic::strike(Asked& asked, bool at_reply,
                              std::optional<std::uint64_t> connection) {
    const auto found = std::ranges::find_if(armed, [&](const Strike& one) {
        return one.request == asked.number && one.at_reply == at_reply &&
               (connection || one.trouble != Trouble::LostReply);
    });
    if (found == armed.end()) return nullptr;
    asked.was_struck = true;
    constexpr std::size_t few_words = 40;
    hits.push_back({*found, connection, "`" + shortened(asked.text, few_words) + "`"});
    armed.erase(found);
    return &hits.back().strike;
}

bool Traffic::is_news(const Asked& asked, std::uint64_t shape) {
    // Each request comes here twice: when it is sent, and with its reply.
    std::set<std::uint64_t>& shapes = shapes_[outline_of(asked)];
    const bool is_new = shapes.size() < 2 * most_shapes_of_outline && shapes.insert(shape).second;
    if (is_new) last_news_ = around_.now();
    return is_new;
}

void Traffic::keep(Asked asked) {
    asked.reply = shortened(asked.reply, longest_text);
    around_.log(asked);
    const std::string all = fmt::format("{}\n{}\n{}", asked.server, asked.text, asked.reply);
    asked.signature = hash_without_numbers(all, digits_of_an_id);
    asked.shape = hash_without_numbers(all, 1);
    asked.is_new = is_news(asked, asked.shape);
    if (!shapes_[outline_of(asked)].contains(asked.shape))
        asked.signature = hash_words(outline_of(asked), hash_without_numbers(asked.reply, 1));
    Round& round = rounds_[asked.signature];
    if (std::exchange(round.signatures_then, rounds_.size()) == rounds_.size() &&
        !asked.was_struck) {
        ++kept_[round.place].repeats;
        kept_[round.place].last_number = asked.number;
        return;
    }
    round.place = kept_.size();
    kept_.push_back(std::move(asked));
}

void Traffic::forget() {
    shapes_.clear();
    rounds_.clear();
}

std::vector<Asked> Traffic::finish() {
    for (auto& [id, connection] : connections_)
        for (Open& open : connection.open) keep(std::move(open.asked));
    connections_.clear();
    std::ranges::sort(kept_, {}, &Asked::number);
    return std::move(kept_);
}

}  // namespace lockstep::adapter
