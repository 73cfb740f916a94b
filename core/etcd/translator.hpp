#pragma once

#include "core/etcd/messages.hpp"
#include "core/holder/calls.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::etcd {

using RequestId = Strong<struct EtcdRequestTag, std::uint64_t>;

inline constexpr const char* other_cluster_text =
    "this address leads to another cluster; if that one has replaced yours, restart this client";

struct Settings {
    std::string prefix = "lockstep/";  ///< of all keys; it ends in a slash
    std::string user{};                ///< empty: no login
    std::string password{};
    std::string client{};     ///< the holder's label
    Ppm drift_bound{10'000};  ///< as in holder::Terms
};

struct Sending {
    RequestId id;
    std::size_t server = 0;
    Request request;
    std::string login{};
    Duration patience{};  ///< the translator hangs up by then
    bool fresh = false;   ///< see holder::Call, like the next
    bool uses_session_connection = false;
};

struct Traffic {
    std::vector<RequestId> hang_ups;  ///< carry them out before `sendings`
    std::vector<Sending> sendings;
    std::vector<std::string> warnings;  ///< for people
};

/// How a call has ended.
struct Ending {
    holder::Call call;
    holder::Answer answer;
    Problem problem = Problem::None;
    std::string reason{};  ///< for people; empty after a Yes
};

/// Lets etcd answer the calls of one holder::Machine, without IO. It turns each call into requests
/// to the call's server, and their responses into one answer. Retries and the choice of servers
/// stay with the machine. A session is a lease, and a lock is a queue of keys (keys.hpp).
///
/// The driver passes the machine's hang-ups and calls on, and calls tick() at wake_at(). After each
/// of these steps and each response, it carries out take_traffic(). It takes one next_ending() at a
/// time, and passes on what the machine then wants before it takes the next.
class Translator {
public:
    explicit Translator(Settings settings) : settings_(std::move(settings)) {}

    void start(holder::Call call, LocalTime now);
    /// The call gets no answer. An acquire keeps its place.
    void hang_up(holder::CallId id);
    /// Ignores a request that is over. Only a watch can have more than one response.
    void on_response(RequestId id, const Response& response, LocalTime now);
    void tick(LocalTime now);
    LocalTime wake_at() const;
    Traffic take_traffic() { return std::exchange(traffic_, {}); }
    std::optional<Ending> next_ending();

private:
    using Kind = Request::Kind;
    /// A server, and the key or prefix that is watched there.
    using Subject = std::pair<std::size_t, std::string>;

    /// A keepalive that counts only once a linearizable response has confirmed it.
    struct KeepAlive {
        LocalTime sent;
        std::uint64_t term = 0;
    };
    /// The work on one call. It has at most one open request, besides a watch.
    struct Task {
        holder::Call call;
        LocalTime began;
        Request request{};  ///< the last one, apart from logins
        RequestId open{};
        LocalTime sent{};
        /// The timeout of the open request. Otherwise the time of the next look at the queue.
        LocalTime due = LocalTime::never();
        Revision known_revision = 0;  ///< when the request was sent
        std::string login{};          ///< that the request has carried
        bool has_sent = false;
        bool is_logging_in = false;
        bool has_logged_in = false;  ///< for this request
        std::optional<KeepAlive> keep_alive{};
        std::set<std::string> listed{};             ///< the keys of the lease
        std::map<std::string, Revision> doubted{};  ///< listed keys, with their tokens
        std::string key{};                          ///< of an acquire or a release
        bool is_leaving = false;                    ///< the wait of an acquire is over
        Subject watched{};
        std::optional<Ending> ending{};

        LocalTime wait_end() const { return began + call.wait; }
    };
    /// Our key in one lock's queue. All attempts at one acquire share it.
    struct Place {
        enum class State : std::uint8_t {
            Queued,
            Granted,
            Leaving,  ///< a delete was sent. It can arrive at any time, so the key is used up
        };
        std::string acquire{};  ///< holder::Call::key
        std::string key{};
        State state = State::Queued;
        Revision created = 0;    ///< zero until a response has shown the key
        std::uint64_t puts = 0;  ///< how often its Create was sent
        bool has_warned = false;
    };
    struct Lease {
        LeaseId id = 0;
        Duration length{};  ///< that we have asked for; etcd may grant more
        LocalTime counts_from{};
    };
    /// It outlives a call, because each hang-up costs a connection.
    struct Stream {
        RequestId id;
        Revision from = 0;
        LocalTime needed_until;
    };

    // translator.cpp: requests, logins and endings
    void send(Task& task, Request request, LocalTime now);
    void transmit(Task& task, LocalTime now);
    void take(Task& task, const Response& response, LocalTime now);
    bool logs_in(Task& task, const Response& response, LocalTime now);
    bool is_of_our_cluster(Task& task, const Response& response);
    void end_request(RequestId id);
    void finish(Task& task, holder::Answer answer, std::string reason = {},
                Problem problem = Problem::None);
    void fail(Task& task, const Response& response);
    void refuse_after_restore(Task& task);

    // leases.cpp
    void open_session(Task& task, LocalTime now);
    void close_session(Task& task, LocalTime now);
    void on_renewal(Task& task, const Response& response, LocalTime now);
    std::vector<std::string> unwanted(const std::set<std::string>& keys) const;
    std::map<std::string, Revision> doubted(const std::set<std::string>& keys) const;
    Request confirmation(const Task& task) const;
    bool confirms(const KeepAlive& keep_alive, const Response& response);
    void answer_renewal(Task& task, const Response& response);

    // queues.cpp
    void acquire(Task& task, LocalTime now);
    Place* place_of(Task& task);
    void look(Task& task, LocalTime now);
    void on_acquire(Task& task, const Response& response, LocalTime now);
    void on_queue(Task& task, Place& place, const Response& response, LocalTime now);
    void grant(Task& task, const Place& place, const Response& response, LocalTime now);
    void release(Task& task, LocalTime now);
    void on_holder(Task& task, const Response& response, LocalTime now);

    // watches.cpp
    void wait_for(Task& task, Request watch, LocalTime now);
    void close_idle_streams();
    void on_stream(RequestId id, const Response& response, LocalTime now);

    const Settings settings_;
    std::map<holder::CallId, Task> tasks_;
    std::map<std::string, Place> places_;  ///< by lock
    std::map<Subject, Stream> streams_;
    Traffic traffic_;
    Lease lease_;
    std::optional<std::string> login_;  ///< an empty text if etcd has no users
    RequestId last_request_;
    std::uint64_t keys_ = 0;
    std::string cluster_;
    Revision revision_ = 0;  ///< the highest that `cluster_` has shown
    bool is_restored_ = false;
    /// We have refused a minimum time, so the lease stands in for it, and must begin with the
    /// grant.
    bool lease_is_minimum_ = false;
};

}  // namespace lockstep::etcd
