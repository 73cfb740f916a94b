#pragma once

#include "core/node/links.hpp"
#include "core/node/node.hpp"
#include "tests/large_life/log_on_disk.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>

namespace lockstep::large_life {

/// Three members of lockstepd, with their links and log files. Nothing takes time, and nothing
/// fails unless the test stops a member. Members are counted from 1.
class Cluster {
public:
    static constexpr std::uint32_t size = 3;

    /// Returns when the cluster serves.
    explicit Cluster(node::Config config);

    /// The call stays at its member until settle() or pass().
    node::CallId begin(std::uint32_t at, const node::Request& request);
    void hang_up(std::uint32_t at, node::CallId call);
    bool is_answered(node::CallId call) const { return answers_.contains(call); }
    /// Lets time pass until the call is answered, and forgets the answer.
    node::Response await(node::CallId call);
    /// Delivers and syncs all that is under way.
    void settle();
    void pass(Duration time);

    void stop(std::uint32_t member);
    void start(std::uint32_t member);
    /// Lets time pass until all running members have applied all that the leader has.
    void await_agreement();
    std::uint32_t leader() const;
    std::uint32_t follower() const { return leader() % size + 1; }
    const lock::Table& table_of(std::uint32_t member) const;

private:
    struct Member {
        std::deque<LogOnDisk> logs;
        std::unique_ptr<node::Node> node;  ///< null while the member is stopped
        std::unique_ptr<node::Links> links;
        node::Effects effects;
        node::LinkEffects link_effects;
        LocalTime sweep_at;
    };
    using End = std::pair<std::uint32_t, node::LinkId>;

    Member& member_of(std::uint32_t id) { return members_.at(id - 1); }
    bool carry_out(std::uint32_t id);
    bool carry_out_links(std::uint32_t id);
    void report_resets(Member& member);
    void close(End end);

    node::Config config_;
    std::array<Member, size> members_;
    std::map<End, End> other_end_;
    std::map<node::CallId, node::Response> answers_;
    node::CallId last_call_;
    node::Now now_{LocalTime() + seconds(1'000), 1'800'000'000'000};
    std::uint64_t starts_ = 0;
};

}  // namespace lockstep::large_life
