#pragma once

#include "core/node/ask.hpp"
#include "core/node/call.hpp"
#include "core/node/config.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace lockstep::node {

/// Finds out whether all members run release 0.4.0 or later. An older one cannot apply an extended
/// order, and would stay behind from that entry on.
///
/// The question is an ask without an id and a term. Older releases turn it away, and newer ones
/// name their level, and say whether they know that of all. From then on, a member that is down
/// holds nothing up.
class Releases {
public:
    Releases(const Config& config, std::vector<Letter>& mail)
        : config_(config), mail_(mail), upgraded_(config.was_upgraded.value_or(true)) {}

    static bool is_question(const Ask& ask) {
        return ask.id == 0 && !ask.term && ask.kind == Ask::Kind::Position;
    }
    void answer(NodeId peer);
    /// Takes the replies without an id.
    void on_reply(NodeId peer, const Reply& reply);
    /// `members` are those of all groups.
    void follow(const std::set<NodeId>& members, LocalTime now);
    /// The peer may come back with another release.
    void on_link_reset(NodeId peer, LocalTime now);
    void tick(LocalTime now);
    LocalTime wake_at() const { return ask_at_; }

    bool is_upgraded() const { return upgraded_; }
    /// Returns std::nullopt if the members can serve the call.
    std::optional<Response> refuse(const Intent& intent, LocalTime now) const;

private:
    enum class Runs : std::uint8_t { Unknown, Older, Current };
    struct Member {
        LocalTime since;
        Runs runs = Runs::Unknown;
        bool confirmed = false;  ///< it has said Current since its last reset
    };

    NodeId first_that(Runs runs) const;
    void decide();

    const Config& config_;
    std::vector<Letter>& mail_;
    bool upgraded_;
    std::map<NodeId, Member> members_;
    LocalTime ask_at_ = LocalTime::never();
};

}  // namespace lockstep::node
