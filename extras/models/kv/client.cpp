#include "extras/models/kv/client.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace lockstep::kv {

std::optional<Result> Client::call_endpoint(const Transaction& transaction, LocalTime until,
                                            Retries retries) {
    std::set<sim::ProcessId> unreachable;
    std::optional<Reply> reply;
    Duration limit = retries.first_wait;
    LocalTime refused_before = process_.now();
    for (std::uint32_t attempt = 1; process_.now() < until; ++attempt) {
        while (unreachable.contains(calls_.server())) calls_.skip_server();
        const sim::ProcessId server = calls_.server();
        reply = calls_.call_once(server, Request{0, transaction}, until);
        const bool is_served = reply && !reply->refused;
        const bool stays = stays_until_ && process_.now() < *stays_until_;
        if (calls_.server() == server && (is_served || (reply && stays)))
            stays_until_ = process_.now() + retries.longest_silence;
        if (is_served) return result_of(std::move(reply));
        if (!stays && calls_.server() == server) calls_.skip_server();
        if (!stays && !reply) unreachable.insert(server);
        if (unreachable.size() == calls_.servers().size()) {
            // A new connection that is refused fails at once. Behind a cut it hangs, and so does
            // the call.
            const bool refused = process_.now() < refused_before;
            if (refused && !retries.without_connection) break;
            refused_before = process_.now() + seconds(1);
            unreachable.clear();
        }
        if (attempt == retries.attempts || process_.now() >= until) break;
        process_.sleep(std::min(process_.prng().between({}, limit), until - process_.now()));
        limit = std::min(limit * 2, retries.longest_wait);
    }
    if (reply) ++refused_calls_;
    return std::nullopt;
}

}  // namespace lockstep::kv
