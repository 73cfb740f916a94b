#pragma once

#include "extras/real/sandbox/world.hpp"
#include "extras/real/verify/run/request_log.hpp"
#include "extras/real/verify/run/site.hpp"
#include "extras/real/verify/run/turnstile.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace lockstep::real::verify {

/// Sees the bytes that one program sends and gets. Records them as places, and stops at those that
/// a fault awaits. What the bytes mean plays no part in that.
class Traffic final : public sandbox::Tap {
public:
    /// A fault that has met its place. The caller of Crew::act() has not run the world since.
    struct Hit {
        RequestFault fault;
        std::uint64_t connection = 0;  ///< zero for a file
        std::string request{};         ///< in a few words; empty if nobody has asked for the bytes
        sandbox::NodeId peer = 0;
        std::size_t index = 0;  ///< in Choices::faults
    };

    Traffic(Site& site, Turnstile& turnstile, std::size_t program);

    Fate see(const Bytes& bytes) override;
    bool stops_before(sandbox::Pid thread) override;
    bool stops_after(const FileCall& call) override;
    Duration holds_writer(std::uint64_t connection, std::string_view bytes) override;
    std::optional<std::size_t> choose(const std::vector<sandbox::NodeId>& listeners) override;
    bool stops_at_connect(sandbox::NodeId peer) override;
    void cannot_connect(sandbox::NodeId peer, bool is_refused) override;
    void misses(sandbox::NodeId peer, std::string_view way) override;

    /// The program starts, so nothing that it does from now on is what it did before.
    void on_start();
    /// No further place is recorded, and no further fault strikes.
    void close();
    bool has_called(std::size_t program) const { return callees_.contains(program); }

    std::vector<Hit> hits;  ///< the caller takes them
    std::uint64_t failed_connections = 0;
    RequestLog log;

private:
    Place next_place(bool is_send, std::uint64_t connection);
    std::optional<std::size_t> record(const Place& place);
    bool strike(Moment moment, std::uint32_t number, std::uint64_t connection);
    RequestLog::Sight sight_at(const Place& place);
    void name_hits(std::size_t first, const std::string& words);

    Site& site_;
    Turnstile& turnstile_;
    const std::size_t program_;
    Duration started_;
    bool is_closed_ = false;
    bool is_dying_ = false;  ///< from the hit of a kill before a send
    std::uint32_t sends_ = 0;
    std::uint32_t receives_ = 0;
    std::uint32_t connects_ = 0;
    std::set<std::size_t> servers_called_;
    std::uint64_t history_;
    std::size_t choices_ = 0;  ///< of a listener
    std::set<std::size_t> callees_;
    /// Positions in Observed::places, by connection and by thread.
    std::map<std::uint64_t, std::size_t> unanswered_;
    std::map<sandbox::Pid, std::size_t> begun_calls_;
    std::map<std::uint64_t, Hit> overlaps_;  ///< that wait for the server's write, by connection
};

}  // namespace lockstep::real::verify
