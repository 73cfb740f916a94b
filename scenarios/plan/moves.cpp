#include "scenarios/plan/moves.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "core/base/joined.hpp"
#include "core/base/prng.hpp"
#include "support/text/lists.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <initializer_list>
#include <optional>
#include <sstream>
#include <utility>

namespace lockstep::scenario {
namespace {

constexpr std::size_t move_kinds = static_cast<std::size_t>(Move::Kind::Twin) + 1;

constexpr unsigned only(auto... layers) {
    return (0U | ... | (1U << std::to_underlying(layers)));
}
using enum Layer;
constexpr unsigned all_layers = only(Raft, Server, Embedded, Node, Client);

struct MoveRow {
    std::string_view name;
    MoveGroup group;
    unsigned drawn_in;  ///< the layers that draw it as a single move
    bool disturbs = false;
};
/// In the order of Move::Kind. Real clients decide for themselves when to open, renew and repeat.
constexpr std::array<MoveRow, move_kinds> move_rows{{
    {"tick", MoveGroup::Cluster, all_layers, true},
    {"elect", MoveGroup::Cluster, all_layers, true},
    {"wait", MoveGroup::Cluster, all_layers},
    {"power-loss", MoveGroup::Cluster, all_layers, true},
    {"kill", MoveGroup::Cluster, all_layers, true},
    {"late", MoveGroup::Cluster, all_layers, true},
    {"drop", MoveGroup::Cluster, all_layers, true},
    {"cut", MoveGroup::Cluster, all_layers, true},
    {"mute", MoveGroup::Cluster, all_layers, true},
    {"stall", MoveGroup::Cluster, all_layers, true},
    {"pause", MoveGroup::Cluster, all_layers, true},
    {"heal", MoveGroup::Cluster, all_layers},
    {"reset", MoveGroup::Cluster, all_layers, true},
    {"members", MoveGroup::Operation, all_layers, true},
    {"transfer", MoveGroup::Operation, all_layers, true},
    {"propose", MoveGroup::Other, only(Raft)},
    {"confirm", MoveGroup::Other, only(Raft)},
    {"compact", MoveGroup::Other, only(Raft)},
    {"open", MoveGroup::Request, only(Server, Node)},
    {"acquire", MoveGroup::Request, only(Server, Embedded, Node, Client)},
    {"renew", MoveGroup::Request, only(Server, Embedded, Node)},
    {"release", MoveGroup::Request, only(Server, Embedded, Node, Client)},
    {"cancel", MoveGroup::Request, only(Server, Node, Client)},
    {"close", MoveGroup::Request, only(Server, Embedded, Node, Client)},
    {"repeat", MoveGroup::Request, only(Server, Node)},
    {"read", MoveGroup::Other, only(Node, Client)},
    {"revoke", MoveGroup::Other, only(Node, Client)},
    {"stop", MoveGroup::Other, only(Node, Client), true},
    {"watch", MoveGroup::Other, only(Node, Client)},
    {"lag", MoveGroup::Lag, all_layers, true},
    {"calm", MoveGroup::Calm, all_layers},
    {"forget", MoveGroup::Other, only(Client)},
    {"slow", MoveGroup::Other, only(Client), true},
    {"split", MoveGroup::Coup, only(), true},
    {"strand", MoveGroup::Coup, only(), true},
    {"echo", MoveGroup::Coup, only(), true},
    {"usurp", MoveGroup::Coup, only(), true},
    {"win", MoveGroup::Coup, only(), true},
    {"takeover", MoveGroup::WhatIf, only()},
    {"healing", MoveGroup::WhatIf, only()},
    {"twin", MoveGroup::WhatIf, only()},
}};
constexpr std::uint32_t move_variants = 100'000;

const MoveRow& row_of(Move::Kind kind) {
    return move_rows.at(std::to_underlying(kind));
}

bool is_drawn(Move::Kind kind, Layer layer) {
    return (row_of(kind).drawn_in & only(layer)) != 0;
}

/// Work and repairs come in every run, or nothing would be at stake. A third of the other kinds is
/// left out, so that the rest comes more often.
std::uint64_t draw_weight(Move::Kind kind, Layer layer, Prng& prng) {
    using enum Move::Kind;
    // These two take many steps, and end all faults.
    if (kind == Calm && (layer == Layer::Embedded || layer == Layer::Client))
        return 1U << prng.below(3);
    if (kind == Calm) return layer == Layer::Node ? prng.below(4) : 0;
    if (kind == Lag) return prng.below(2) * (layer == Layer::Raft ? 2 : 1);
    if (kind == Propose || kind == Acquire) return 8U << prng.below(3);
    if (kind == Tick || kind == Release) return 4U << prng.below(3);
    if (kind == Heal || kind == Elect || kind == Open) return 1U << prng.below(3);
    if (prng.below(3) == 0) return 0;
    if (kind == Renew) return 2U << prng.below(4);
    if (kind == Wait || kind == Stop || kind == Pause || kind == Slow) return 1U << prng.below(2);
    return 1U << prng.below(4);
}

/// Returns how many of eight such moves go to a leader.
std::uint64_t aims_at_leader(Move::Kind kind, Layer layer) {
    using enum Move::Kind;
    if (kind == Elect || kind == Members || kind == Transfer || kind == Reset || kind == Lag)
        return 0;
    if (kind == Propose || kind == Confirm) return 8;
    if (kind == Tick) return layer >= Layer::Node ? 6 : 8;
    if (group_of(kind) == MoveGroup::Request && layer == Layer::Server) return 7;
    return kind == Compact || kind == Cut ? 4 : 1;
}

/// A snapshot's transfer is over within a few steps. So the faults that hit it follow at once, and
/// the cluster must recover before a newer snapshot makes up for them.
void draw_after_lag(std::uint32_t follower, Prng& prng, std::vector<Move>& moves) {
    using enum Move::Kind;
    const std::array<Move, 12> faults{{{Kill, follower},
                                       {PowerLoss, follower},
                                       {Drop, follower},
                                       {Elect, follower},
                                       {Elect},
                                       {Elect},
                                       {Elect},
                                       {Kill},
                                       {Reset},
                                       {Late},
                                       {Compact},
                                       {Transfer, follower}}};
    for (std::uint64_t left = prng.below(6); left > 0; --left) {
        Move& move = moves.emplace_back(faults.at(prng.below(faults.size())));
        if (prng.below(4) == 0) move.steps = static_cast<std::uint32_t>(prng.below(6));
        move.variant = static_cast<std::uint32_t>(prng.below(move_variants));
        // A leader must miss its majority for two timeouts before it gives up its term.
        if (move.kind == Elect && move.server == 0) moves.insert(moves.end(), 2, Move(move));
    }
    moves.push_back({Calm, 0, 0, static_cast<std::uint32_t>(prng.below(move_variants))});
}

/// Draws chains of moves whose faults coincide. Moves that are drawn one by one hardly ever do.
class Plotter {
public:
    Plotter(std::uint64_t seed, Layer layer, std::uint32_t servers, std::vector<Move>& moves)
        : prng_(hash_words(seed, hash_name("adversary/coups"))),
          once_in_(8U << prng_.below(3)),
          layer_(layer),
          servers_(servers),
          moves_(moves) {}

    void add_sometimes() {
        if (!moves_.empty() && prng_.below(once_in_) != 0) return;
        add(Heal);
        add(Tick);  // this elects a leader if there is none
        if (prng_.below(3) == 0)
            add_comeback();
        else
            add_coup();
    }

    /// With enough work, the successor has only a snapshot for the old leader.
    void add_lost_change() {
        add(Heal);
        add(Tick);
        add(Strand);
        add(Members, any_server());
        add(Win, any_server());
        for (std::uint32_t left = below(4); left > 0; --left) add_work();
        if (below(2) == 0) add(Members, any_server());
        add(Heal);
        add(Tick);
    }

private:
    using enum Move::Kind;

    std::uint32_t below(std::uint32_t n) { return static_cast<std::uint32_t>(prng_.below(n)); }
    std::uint32_t any_server() { return 1 + below(servers_); }
    Move::Kind one_of(std::initializer_list<Move::Kind> kinds) {
        return std::data(kinds)[prng_.below(kinds.size())];
    }
    void add(Move::Kind kind, std::uint32_t server = 0) {
        moves_.push_back({kind, server, Move::all, below(move_variants)});
    }
    /// The next move comes while the messages of this one are on their way.
    void add_half_done(Move::Kind kind, std::uint32_t server) {
        add(kind, server);
        moves_.back().steps = below(8);
    }
    /// The log of a leader grows, and may get a snapshot.
    void add_work() {
        for (std::uint32_t left = below(5); left > 0; --left)
            add(layer_ == Layer::Raft ? one_of({Propose, Propose, Compact})
                                      : one_of({Open, Acquire, Acquire}));
    }

    /// Links fail for a while, and leave servers in odd states. Then the leader is cut off, and all
    /// further faults come in that same instant. The others replace it as fast as they can.
    void add_coup() {
        const std::uint32_t rival = any_server();
        if (layer_ != Layer::Raft) add_work();  // callers need something to ask about
        for (std::uint32_t left = 1 + below(5); left > 0; --left) {
            if (below(2) == 0) {
                const Move::Kind kind = one_of({Elect, Elect, Transfer, Members, Open});
                add_half_done(kind, kind == Open ? 0 : any_server());
            }
            if (left > 1) add(Split, rival);
        }
        add(Strand);
        for (std::uint32_t left = below(5); left > 0; --left) {
            const Move::Kind kind = one_of({Kill, PowerLoss, Echo, Echo, Reset});
            add(kind, any_server());
        }
        add(Usurp);
    }

    /// A leader that is cut off goes on with its log, which then differs from the next leader's.
    /// One server is elected twice, and the messages of its first term meet those of its second.
    void add_comeback() {
        const std::uint32_t twice = any_server();
        const bool was_stranded = below(3) == 0;
        if (was_stranded) add(Win, twice);
        add_work();
        add(Strand);
        add_work();
        add(Win, was_stranded ? any_server() : twice);
        if (was_stranded) add(Heal);
        if (below(3) == 0) add_half_done(Win, any_server());
        if (below(2) == 0)
            add_half_done(Win, twice);
        else
            add(Win, twice);
        if (below(3) != 0) add(Echo);
        add(Heal);
    }

    Prng prng_;
    const std::uint64_t once_in_;
    const Layer layer_;
    const std::uint32_t servers_;
    std::vector<Move>& moves_;
};

std::optional<std::uint32_t> move_number(std::string_view word) {
    std::uint32_t number = 0;
    const auto [rest, failed] = std::from_chars(word.data(), word.data() + word.size(), number);
    if (failed != std::errc() || rest != word.data() + word.size()) return std::nullopt;
    return number;
}

std::optional<std::uint32_t> move_server(std::string_view word) {
    if (word == "leader") return 0;
    const auto number = word.starts_with('n') ? move_number(word.substr(1)) : std::nullopt;
    return number == 0U ? std::nullopt : number;
}

std::optional<Move> parse_move(const std::string& text) {
    std::array<std::string, 5> words;
    std::istringstream in(text);
    for (std::string& word : words) in >> word;
    const auto* const kind = std::ranges::find(move_rows, words[0], &MoveRow::name);
    const auto server = move_server(words[1]);
    const auto steps = words[2] == "all" ? Move::all : move_number(words[2]);
    const auto variant = move_number(words[3]);
    if (kind == move_rows.end() || !server || !steps || !variant || !words[4].empty())
        return std::nullopt;
    return Move{static_cast<Move::Kind>(kind - move_rows.begin()), *server,
                std::min(*steps, Move::all), *variant};
}

}  // namespace

std::vector<Move> draw_moves(std::uint64_t seed, Layer layer, std::uint32_t servers,
                             std::uint64_t count, bool with_coups) {
    Prng prng(hash_words(seed, hash_name("adversary/moves")));
    std::vector<Move::Kind> bag;
    for (std::size_t i = 0; i < move_kinds; ++i)
        if (const auto kind = static_cast<Move::Kind>(i); is_drawn(kind, layer))
            bag.insert(bag.end(), draw_weight(kind, layer, prng), kind);
    const std::uint64_t usual_steps = std::uint64_t{layer == Layer::Raft ? 3U : 5U}
                                      << prng.below(4);
    std::vector<Move> moves;
    Plotter plotter(seed, layer, servers, moves);
    while (moves.size() < count) {
        if (with_coups) plotter.add_sometimes();
        Move& move = moves.emplace_back();
        move.kind = bag[prng.below(bag.size())];
        if (prng.below(8) >= aims_at_leader(move.kind, layer))
            move.server = static_cast<std::uint32_t>(1 + prng.below(servers));
        while (prng.below(usual_steps) != 0) ++move.steps;
        move.variant = static_cast<std::uint32_t>(prng.below(move_variants));
        if (move.kind == Move::Kind::Lag) {
            move.steps = 0;
            draw_after_lag(move.server, prng, moves);
        }
    }
    moves.resize(count);
    return moves;
}

void add_lost_changes(std::uint64_t seed, Layer layer, std::uint32_t servers,
                      std::vector<Move>& moves) {
    Prng prng(hash_words(seed, hash_name("adversary/lost-changes")));
    for (std::uint64_t left = 1 + prng.below(2); left > 0; --left) {
        std::vector<Move> chain;
        Plotter(prng.next(), layer, servers, chain).add_lost_change();
        moves.insert_range(moves.begin() + prng.between(std::int64_t{0}, std::ssize(moves)), chain);
    }
}

void add_what_ifs(std::uint64_t seed, std::vector<Move>& moves) {
    using enum Move::Kind;
    constexpr std::uint64_t moves_for_each = 4;
    constexpr std::array kinds{Takeover, Takeover, Takeover, Takeover, Takeover, Takeover,
                               Takeover, Takeover, Takeover, Healing,  Healing,  Twin};
    Prng prng(hash_words(seed, hash_name("adversary/what-ifs")));
    for (const Move& move : std::exchange(moves, {})) {
        if (prng.below(moves_for_each) == 0) {
            const Move::Kind kind = kinds.at(prng.below(kinds.size()));
            moves.push_back({kind, 0, 0, static_cast<std::uint32_t>(prng.below(move_variants))});
        }
        moves.push_back(move);
    }
}

MoveGroup group_of(Move::Kind kind) {
    return row_of(kind).group;
}

bool disturbs(Move::Kind kind) {
    return row_of(kind).disturbs;
}

std::string moves_text(const std::vector<Move>& moves) {
    std::string text;
    for (const Move& move : moves)
        text +=
            fmt::format("{}{} {} {} {}", text.empty() ? "" : "; ", row_of(move.kind).name,
                        move.server == 0 ? "leader" : fmt::format("n{}", move.server),
                        move.steps >= Move::all ? "all" : std::to_string(move.steps), move.variant);
    return text.empty() ? "none" : text;
}

Result<std::vector<Move>> parse_moves(std::string_view text) {
    std::vector<Move> moves;
    if (text == "none") return moves;
    std::istringstream in{std::string(text)};
    for (std::string one; std::getline(in, one, ';');) {
        if (one.find_first_not_of(" \t\r\n") == std::string::npos) continue;
        const auto move = parse_move(one);
        if (!move)
            return Error{
                fmt::format("move {} to be KIND SERVER STEPS VARIANT, such as \"elect n2 "
                            "all 0\", with a semicolon between moves. The kinds are {}",
                            moves.size() + 1,
                            joined(mapped(move_rows, [](const MoveRow& row) { return row.name; }))),
                {}};
        moves.push_back(*move);
    }
    if (moves.empty()) return Error{"\"drawn\", \"none\" or moves such as \"elect n2 all 0\"", {}};
    return moves;
}

}  // namespace lockstep::scenario
