#pragma once

#include "extras/real/engine/drivers/hosted_engine.hpp"
#include "extras/real/episodes/fault_player.hpp"
#include "extras/real/live/explore/episode.hpp"
#include "extras/real/live/own/client_news.hpp"
#include "extras/real/live/own/guest.hpp"
#include "extras/real/live/own/merged_history.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::real::live {

/// Starts the servers, and returns how clients reach them. Throws Refusal, also if `stop` returns
/// true.
Access start_service(HostedEngine& engine, const Setup& setup, const std::function<bool()>& stop);

/// Lockstep's own clients and their store, as guests of an engine. Times are those of the engine.
class OwnClients final : public Cast {
public:
    /// One process of a client. A history needs another name after each restart.
    struct Life {
        std::string name;
        std::size_t client = 0;
        Time began = 0;
    };

    /// Starts them. The servers must be ready. `job` has all that the clients share. Clients that
    /// tell their steps have the names of plans. Others are numbered: client-1, client-2, ...
    OwnClients(HostedEngine& engine, GuestJob job, std::size_t count);

    /// Returns what the clients have reported. A `player` hears of it, too, for its triggers.
    /// Throws Refusal if a process has ended that no fault has hit.
    std::vector<ClientNews> listen(FaultPlayer* player);
    /// Lets the clients finish for at most so long, and then kills them and the store.
    void finish(Duration longest);
    /// Merges the clients' files in the engine's folder with the faults into one history.
    void write_history(const std::filesystem::path& folder, std::vector<FaultSpan> faults,
                       const std::string& path, std::int64_t drift_ppm = 0) const;

    Host& host(std::size_t client) const { return *clients_.at(client).host; }
    const std::string& name(std::size_t client) const { return clients_.at(client).name; }

    std::optional<std::size_t> holder() const override;
    std::optional<std::size_t> next_waiter() const override;
    void set_paused(std::size_t /*client*/, bool /*is_paused*/) override {}
    void kill(std::size_t client) override;
    void restart(std::size_t client) override;
    void tell(StoryLine line) override;

    std::uint64_t grants() const { return grants_; }
    Time last_grant() const { return last_grant_; }
    /// True if a client got the lock after this time, and then wrote.
    bool has_written_since(Time time) const { return written_grant_ > time; }
    /// The longest that the service has granted. Zero until a client has told it.
    Duration lease() const { return lease_; }
    const std::string& server_error() const { return server_error_; }
    /// In the order of ClientNews::client.
    const std::vector<Life>& lives() const { return lives_; }
    const std::vector<StoryLine>& story() const { return story_; }
    /// Subtract this from a time in the clients' history to get the engine's time.
    Time clock_offset() const { return clock_offset_; }

private:
    struct Client {
        Host* host = nullptr;
        pid_t process = 0;  ///< zero: it is killed
        std::string name = {};
        std::size_t starts = 0;
        std::string unread = {};  ///< the beginning of a ClientNews
        Time asks_since = never;
        Time holds_since = never;  ///< as it believes
    };

    void start_guest(Client& guest);
    void watch_guest(const Client& guest);
    void hear(std::size_t client, const ClientNews& news, FaultPlayer* player);

    HostedEngine& engine_;
    GuestJob job_;
    Client store_;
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

}  // namespace lockstep::real::live
