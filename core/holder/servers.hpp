#pragma once

#include "core/holder/terms.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::holder {

/// The addresses that a client can call, and the one that it calls now. The given ones come first,
/// and are never dropped. A member's own address may be out of the client's reach, so it must not
/// delay the given ones until it has answered.
class Servers {
public:
    explicit Servers(const Terms& terms);

    std::size_t current() const { return current_; }
    /// Empty for a given server.
    std::string learned_address(std::size_t server) const;
    /// False for a learned address that has never answered.
    bool is_trusted(std::size_t server) const { return entries_[server].is_trusted; }
    /// How many addresses may still belong to members. At least one.
    std::size_t count() const;
    /// True if the current server has failed, and none has answered since.
    bool are_failing() const { return failures_ > 0; }
    bool learns() const { return learns_; }
    /// The addresses that the last listing has named.
    std::vector<std::string> members() const;

    void use(std::size_t server) { current_ = server; }
    void on_answer(std::size_t server);
    /// Moves on, if it is the current server.
    void on_failure(std::size_t server);
    /// A server has listed all members.
    void learn(const std::vector<std::string>& members);
    /// Adds addresses from a listing that may be old.
    void hear_of(const std::vector<std::string>& members);

    /// Notes the time at which another cluster has answered at this address. Without a time, the
    /// address has failed in another way. An answer of our cluster ends all such notes.
    void note_stranger(std::size_t server, std::optional<LocalTime> now);
    bool is_stranger(std::size_t server) const { return entries_[server].stranger_at.has_value(); }
    /// True if each address that may belong to a member leads to another cluster.
    bool has_only_strangers() const;
    /// If all trusted addresses lead to another cluster, returns the oldest of their notes. An
    /// address that has never answered does not count, because it may be out of our reach for ever.
    std::optional<LocalTime> all_strangers_at() const;
    /// Moves to the address with the oldest note.
    void use_oldest_stranger();

private:
    struct Entry {
        std::string address;  ///< empty if the client does not learn, or the place is free
        bool is_trusted = false;
        bool is_listed = false;
        std::uint64_t left = 0;   ///< unless zero, the listing that no longer named it
        bool has_failed = false;  ///< in this round
        std::optional<LocalTime> stranger_at{};
    };
    enum class Rank : std::uint8_t { Trusted, Untried, Former, Unused };

    Rank rank_of(std::size_t server) const;

    std::vector<Entry> entries_;
    std::size_t given_;
    bool learns_;
    std::size_t current_ = 0;
    std::size_t failures_ = 0;  ///< since the last answer
    std::size_t detour_ = 0;    ///< failures in a row at addresses that are not trusted members
    std::uint64_t listings_ = 0;
};

}  // namespace lockstep::holder
