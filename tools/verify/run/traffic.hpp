#pragma once

#include "tools/sandbox/world.hpp"
#include "tools/verify/model/application.hpp"
#include "tools/verify/model/asked.hpp"
#include "tools/verify/wire/wire.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace lockstep::adapter {

using verify::Secrets;
using verify::shortened;
using verify::Unreadable;
using verify::Wire;

/// Sees what one worker sends and gets. Numbers its requests, and stops the one that a strike
/// awaits.
class Traffic final : public sandbox::Tap {
public:
    struct Surroundings {
        std::function<Duration()> now;
        std::function<std::string(sandbox::NodeId)> name_of;
        std::function<void(const Asked&)> log;  ///< gets each request when it is over
        Secrets& secrets;
    };
    /// A strike that has met its request. The bytes wait, unless they are lost. After a call on a
    /// file, the worker is paused.
    struct Hit {
        Strike strike;
        std::optional<std::uint64_t> connection;
        std::string request;  ///< in a few words
    };

    Traffic(std::size_t worker, const Surroundings& around) : worker_(worker), around_(around) {}

    Fate see(const Bytes& bytes) override;
    bool stops_after(std::string_view call) override;

    std::vector<Strike> armed;
    std::vector<Hit> hits;  ///< the caller takes them

    std::uint32_t requests() const { return requests_; }
    /// When the worker last did something that it had not done since forget().
    Duration last_news() const { return last_news_; }
    void forget();
    /// Returns all requests in their order, also those without a reply. Call it once.
    std::vector<Asked> finish();

private:
    struct Open {
        Asked asked;
        std::size_t missing_replies = 1;
    };
    struct Connection {
        std::unique_ptr<Wire> wire;  ///< null: requests and replies are shown by their size
        std::deque<Open> open;
        /// While the last request may go on: when its last bytes were sent, and how many it has.
        std::optional<Duration> sending;
        std::size_t size = 0;
    };

    bool on_request(Connection& connection, const Bytes& bytes);
    Fate on_reply(Connection& connection, const Bytes& bytes);
    const Strike* strike(Asked& asked, bool at_reply, std::optional<std::uint64_t> connection);
    bool is_news(const Asked& asked, std::uint64_t shape);
    void keep(Asked asked);

    const std::size_t worker_;
    const Surroundings& around_;
    std::map<std::uint64_t, Connection> connections_;
    std::uint32_t requests_ = 0;
    std::vector<Asked> kept_;

    Duration last_news_;
    std::map<std::uint64_t, std::set<std::uint64_t>> shapes_;  ///< by their outline
    /// For each signature: its last place in `kept_`, and how many were known when it last came.
    struct Round {
        std::size_t place = 0;
        std::size_t signatures_then = 0;
    };
    std::map<std::uint64_t, Round> rounds_;
};

}  // namespace lockstep::adapter
