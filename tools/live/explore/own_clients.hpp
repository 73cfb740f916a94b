#pragma once

#include "tools/live/explore/episode.hpp"
#include "tools/live/explore/fault_player.hpp"
#include "tools/live/own/client_news.hpp"
#include "tools/live/own/guest.hpp"
#include "tools/live/simulated/simulated_engine.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::adapter {

/// Lockstep's own clients and their store, as guests of an engine. Times are those of the engine.
class OwnClients final : public Cast {
public:
    /// One process of a client. A history needs another name after each restart.
    struct Life {
        std::string name;
        std::size_t client = 0;
        Time began = 0;
    };

    /// Starts them. The servers must be ready. `job` has all that the clients share.
    OwnClients(SimulatedEngine& engine, live::GuestJob job, std::size_t count);

    /// Reads the news, and tells the player, which may be null. Throws Refusal if a process has
    /// ended that no fault has hit.
    void listen(FaultPlayer* player);

    std::optional<std::size_t> holder() const override;
    std::optional<std::size_t> next_waiter() const override;
    void set_paused(std::size_t /*client*/, bool /*is_paused*/) override {}
    void kill(std::size_t client) override;
    void restart(std::size_t client) override;
    void tell(const std::string& text) override;

    std::uint64_t grants() const { return grants_; }
    Time last_grant() const { return last_grant_; }
    /// True if a client got the lock after this time, and then wrote.
    bool has_written_since(Time time) const { return written_grant_ > time; }
    /// The longest that the service has granted. Zero before the first write.
    Duration lease() const { return lease_; }
    const std::string& server_error() const { return server_error_; }
    /// In the order of live::guest_history().
    const std::vector<Life>& lives() const { return lives_; }
    const std::vector<StoryLine>& story() const { return story_; }
    /// Subtract this from a time in the clients' history to get the engine's time.
    Time clock_offset() const { return clock_offset_; }

private:
    struct Client {
        std::optional<sandbox::Started> process = {};
        std::string name = {};
        std::size_t starts = 0;
        std::string unread = {};  ///< the beginning of a ClientNews
        Time asks_since = never;
        Time holds_since = never;  ///< as it believes
    };

    sandbox::Started start_guest(sandbox::NodeId node, const live::GuestJob& job);
    void watch_guest(const std::string& name, const sandbox::Started& process);
    void hear(std::size_t client, const live::ClientNews& news, FaultPlayer* player);

    SimulatedEngine& engine_;
    live::GuestJob job_;
    sandbox::Started store_;
    std::vector<Client> clients_;
    std::vector<Life> lives_;
    std::vector<StoryLine> story_;
    std::uint64_t grants_ = 0;
    Time last_grant_ = 0;
    Time written_grant_ = -1;  ///< when the last grant came under which a client wrote
    Time clock_offset_ = 0;
    Duration lease_ = {};
    std::string server_error_;
};

}  // namespace lockstep::adapter
