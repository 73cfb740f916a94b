#pragma once

#include "core/base/joined.hpp"
#include "extras/real/wire/wire.hpp"
#include "tests/support/catch.hpp"

#include <cstdint>
#include <string>
#include <vector>

/// Plays what a client and a server send to a decoder, whole and in pieces.
namespace lockstep::real::verify::test {

using Texts = std::vector<std::string>;
using MakeWire = std::unique_ptr<Wire> (*)(std::string_view, Secrets&);

struct Turn {
    bool is_from_client;
    std::string bytes;
};

inline Turn client(std::string bytes) {
    return {true, std::move(bytes)};
}
inline Turn server(std::string bytes) {
    return {false, std::move(bytes)};
}

struct Decoded {
    std::vector<Wire::Words> requests;  ///< the whole ones
    Texts replies;

    Texts texts() const {
        Texts all;
        for (const Wire::Words& words : requests) all.push_back(words.text.shown);
        return all;
    }
    std::size_t announced_replies() const {
        std::size_t sum = 0;
        for (const Wire::Words& words : requests) sum += words.replies;
        return sum;
    }
};

inline Decoded decoded(MakeWire make, const std::string& first, const std::vector<Turn>& turns) {
    Secrets secrets;
    const auto wire = make(first, secrets);
    REQUIRE(wire != nullptr);
    Decoded all;
    for (const Turn& turn : turns) {
        if (!turn.is_from_client) {
            for (const Wire::Reply& reply : wire->replies(turn.bytes))
                all.replies.push_back(reply.text.shown);
        } else if (Wire::Words words = wire->request(turn.bytes); words.is_whole) {
            all.requests.push_back(std::move(words));
        }
    }
    return all;
}

/// Decodes the turns. Checks that each announced reply comes, and that the words stay the same if a
/// turn is split at any byte, or at all of them. A split may make two requests of a pipeline.
inline Decoded decoded_in_any_pieces(MakeWire make, const std::vector<Turn>& turns) {
    const Decoded whole = decoded(make, turns.front().bytes, turns);
    CHECK(whole.announced_replies() == whole.replies.size());
    const auto compare = [&](const std::vector<Turn>& pieces) {
        const Decoded split = decoded(make, turns.front().bytes, pieces);
        REQUIRE(joined(split.texts(), "; ") == joined(whole.texts(), "; "));
        REQUIRE(split.replies == whole.replies);
        REQUIRE(split.announced_replies() == whole.announced_replies());
    };
    std::vector<Turn> bytewise;
    for (std::size_t i = 0; i < turns.size(); ++i) {
        const auto& [is_from_client, bytes] = turns[i];
        for (const char byte : bytes) bytewise.push_back({is_from_client, std::string(1, byte)});
        for (std::size_t at = 1; at < bytes.size(); ++at) {
            INFO("turn " << i << " is split at byte " << at);
            std::vector<Turn> pieces = turns;
            pieces[i].bytes = bytes.substr(at);
            pieces.insert(pieces.begin() + static_cast<std::ptrdiff_t>(i),
                          {is_from_client, bytes.substr(0, at)});
            compare(pieces);
        }
    }
    compare(bytewise);
    return whole;
}

/// Leaves out the first requests, which must be routine, and their replies.
inline Decoded without_login(Decoded all, int requests) {
    for (int i = 0; i < requests; ++i) {
        REQUIRE((!all.requests.empty() && !all.replies.empty()));
        CHECK(all.requests.front().is_routine);
        all.requests.erase(all.requests.begin());
        all.replies.erase(all.replies.begin());
    }
    return all;
}

inline std::string little_endian(std::uint64_t value, int size) {
    std::string bytes;
    for (int i = 0; i < size; ++i) bytes += static_cast<char>(value >> 8 * i);
    return bytes;
}

/// "reads a, b" or "changes a, b".
inline std::string access_text(const Wire::Words& words) {
    return (words.only_reads ? "reads " : "changes ") + joined(words.names);
}

}  // namespace lockstep::real::verify::test
