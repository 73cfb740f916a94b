#pragma once

#include "extras/real/wire/wire.hpp"
#include "support/text/text.hpp"
#include "tests/fuzz/fuzz.hpp"

#include <optional>
#include <string>
#include <string_view>

/// What the fuzz targets of the decoders share. An input is a conversation. Each of its turns
/// begins with "@@" and a letter: `c` for the client, `s` for the server, `f` for a file.
namespace lockstep::fuzz {

using MakeWire = std::unique_ptr<real::Wire> (*)(std::string_view, real::Secrets&);

inline void demand_one_line(const std::string& text) {
    demand(text::printable(text) == text && !text.contains('\n'),
           "a text does not fit into a line of a story");
}

/// Gives each turn to a new decoder, in pieces of at most this size. Returns the number of replies,
/// or nothing if the bytes are unreadable. Any other exception is a bug.
inline std::optional<std::size_t> replies_in(MakeWire make, std::string_view input,
                                             std::size_t piece_size) try {
    static const real::Secrets from_variables;
    real::Secrets secrets = from_variables;
    std::unique_ptr<real::Wire> wire;
    std::size_t of_whole_requests = 0;
    std::size_t of_open_request = 0;
    std::size_t replies = 0;
    while (input.size() > 3) {
        const char sender = input[2];
        const std::string_view turn = input.substr(3, input.find("@@", 3) - 3);
        input.remove_prefix(3 + turn.size());
        if (!wire) wire = make(turn, secrets);
        if (!wire) return std::nullopt;
        if (sender == 'f') demand_one_line(wire->changes(turn).text.shown);
        for (std::size_t at = 0; sender == 'c' && at < turn.size(); at += piece_size) {
            const real::Wire::Words words = wire->request(turn.substr(at, piece_size));
            demand_one_line(public_text(words.text, secrets));
            demand(words.replies >= of_open_request, "a request has lost a reply");
            of_open_request = words.is_whole ? 0 : words.replies;
            of_whole_requests += words.is_whole ? words.replies : 0;
        }
        for (std::size_t at = 0; sender == 's' && at < turn.size(); at += piece_size)
            for (const real::Wire::Reply& reply : wire->replies(turn.substr(at, piece_size))) {
                demand_one_line(reply.text.shown);
                demand(++replies <= of_whole_requests + of_open_request, "a reply has no request");
            }
    }
    return replies;
} catch (const real::Unreadable&) {
    return std::nullopt;
}

/// `pieces_matter` is for a protocol in which the end of a write tells that the client waits.
inline int try_decoder(MakeWire make, const std::uint8_t* data, std::size_t size,
                       bool pieces_matter = false) {
    const std::string_view input(reinterpret_cast<const char*>(data), size);
    const auto whole = replies_in(make, input, size);
    const auto in_pieces = replies_in(make, input, 1 + size % 23);
    demand(!whole || !in_pieces || whole == in_pieces || pieces_matter,
           "other pieces give another number of replies");
    return 0;
}

}  // namespace lockstep::fuzz
