#pragma once

#include "tests/small_worlds/demand.hpp"
#include "tests/small_worlds/service_processes.hpp"

#include <algorithm>
#include <string>

namespace lockstep::test::small_worlds {

/// Compares what clients believe with the newest table that any server has applied. The checker is
/// a part of each state, because that server may crash.
struct GrantChecker {
    LogIndex applied;
    std::uint64_t table_hash = 0;
    Grant holder;
    FencingToken highest_token;

    void check_table(const ServerView& server) {
        if (!server.applied || server.applied < applied) return;
        if (server.applied == applied)
            SMALL_WORLD_DEMAND("no-lost-grant",
                               server.table_hash == table_hash && server.holder == holder,
                               "two tables differ after entry {}", applied.value);
        const FencingToken token = server.holder.token;
        if (token && server.holder != holder)
            SMALL_WORLD_DEMAND("mutual-exclusion", token > highest_token,
                               "token {} is granted after token {}", token.value,
                               highest_token.value);
        *this = {server.applied, server.table_hash, server.holder, std::max(token, highest_token)};
    }

    /// False for a deposed leader, once its successor serves.
    bool is_in_charge(const ServerView& server) const {
        return server.serves && server.applied == applied;
    }

    void check_belief(const std::string& name, const ClientView& client) const {
        SMALL_WORLD_DEMAND("no-lost-grant", !client.may_act || client.grant == holder,
                           "{} may still act under token {}, but the table has no such grant", name,
                           client.grant.token.value);
    }

    /// Does not wait until the lease ends too early, which would need further faults.
    static void check_deadline(const std::string& name, const ClientView& client,
                               const ServerView& leader) {
        if (client.lease_left <= Duration()) return;
        const auto lease =
            std::ranges::find(leader.leases, client.grant.session, &ServerView::Lease::session);
        const Duration left = lease == leader.leases.end() ? Duration() : lease->left;
        SMALL_WORLD_DEMAND(
            "no-lost-grant", client.lease_left <= left,
            "{} relies on session {} for another {} ms, but the service may end it in {} ms", name,
            client.grant.session.value, client.lease_left.ns / million, left.ns / million);
        SMALL_WORLD_DEMAND("no-lost-grant", !client.may_act || client.hold_left <= leader.hold_left,
                           "{} relies on token {} for another {} ms, but hold_max ends in {} ms",
                           name, client.grant.token.value, client.hold_left.ns / million,
                           leader.hold_left.ns / million);
    }

    void check_no_orphan(const std::string& name, const ClientView& client) const {
        if (!holder.session || client.grant.session != holder.session) return;
        SMALL_WORLD_DEMAND("no-orphaned-lock", client.grant.token || client.has_open_requests,
                           "{} does not know that it holds the lock, and will never release it",
                           name);
    }
};

}  // namespace lockstep::test::small_worlds
