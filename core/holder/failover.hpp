#pragma once

#include "core/holder/calls.hpp"
#include "core/holder/servers.hpp"
#include "core/holder/terms.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::holder {

inline constexpr LocalTime at_once{INT64_MIN};
inline constexpr Duration between_rounds = milliseconds(200);

/// The attempts at one task. At most one of them is open. One that takes too long counts as failed,
/// but its connection stays, and its answer is still taken.
struct Line {
    struct Attempt {
        Call call;
        LocalTime sent;
    };

    Call call{};  ///< the last one
    LocalTime sent{};
    bool open = false;
    LocalTime overdue{};          ///< while it is open: then it has taken too long
    std::vector<Attempt> slow{};  ///< those that have taken too long, oldest first
    LocalTime next = at_once;     ///< no call before then
    std::size_t failures = 0;     ///< in a row
    std::size_t rejections = 0;   ///< how many of the last of them were Rejected
    LocalTime trying_since{};
    bool doubts_connections = false;  ///< the next call is Call::fresh
    /// The first Answer::is_overloaded since any server has answered on this line.
    std::optional<LocalTime> overloaded_since{};
    LocalTime backs_off_until = at_once;
    /// When the attempts began that have followed each other without a long pause.
    std::optional<LocalTime> asking_since{};

    LocalTime due() const { return open ? LocalTime::never() : next; }
    /// Overloaded servers get no call before then. At its `limit`, a caller still gets a try.
    LocalTime backoff_end(LocalTime limit) const { return std::min(backs_off_until, limit); }
    LocalTime due_with_backoff(LocalTime limit) const {
        return std::max(due(), backoff_end(limit));
    }
    LocalTime timeout() const { return open ? overdue : LocalTime::never(); }
};

/// Chooses the server, the connection and the timeout of each call, and the time of each retry. All
/// lines stay with one server until a call fails there.
class Failover {
public:
    explicit Failover(Terms terms) : terms_(std::move(terms)), servers_(terms_) {}

    const Terms& terms() const { return terms_; }
    std::size_t server() const { return servers_.current(); }
    Knowledge knowledge() const { return {has_reached_, cluster_, servers_.members()}; }
    void hear_of(const Knowledge& other);
    CallId last_call() const { return last_call_; }
    /// True once any server has answered.
    bool has_reached() const { return has_reached_; }
    bool has_tried_all(const Line& line) const { return line.failures >= servers_.count(); }
    /// True for a while after a backoff. A new connection is then hard to get.
    bool saves_connections(LocalTime now) const { return now < saves_connections_until_; }
    /// How many calls have failed so far, on all lines.
    std::uint64_t failures() const { return failures_; }
    /// Short enough to try each address while the locks last, or at least six of them.
    Duration renewal_patience() const;
    /// Before this time, only calls that keep the session should start. Hundreds of new connections
    /// at once would delay a renewal, at both ends.
    LocalTime room_at() const;
    /// Returns the earliest time for the next call. It is later while all addresses lead to another
    /// cluster. Calls that keep the session have their own time.
    LocalTime resumes_at(bool keeps_session) const;

    /// Shortens the call's wait to the servers' limit. If the call has a patience, the next attempt
    /// begins after that.
    void send(Line& line, Call call, LocalTime now, Effects& effects);
    void return_to(std::size_t server) { servers_.use(server); }
    /// Ends all attempts.
    void hang_up(Line& line, Effects& effects);
    /// If it returns true, the open call has taken too long. Then give take() an empty answer.
    bool times_out(Line& line, LocalTime now, Effects& effects);
    /// Each answer goes through this first. Its call may have left before the cluster was known.
    const Answer& vetted(const Answer& answer) const;
    const Answer& vetted(const Answer&&) const = delete;
    /// If it returns true, the answer is for this line's open call. Then give it to take(). A slow
    /// attempt that decides becomes the open call again.
    bool claims(Line& line, CallId id, const Answer& answer, LocalTime now, Effects& effects);
    /// Closes the line's call. Returns a setback if no retry can help.
    std::optional<Setback> take(Line& line, const Answer& answer, LocalTime now, Effects& effects);

private:
    void on_decision(Line& line, const Answer& answer, LocalTime now, Effects& effects);
    bool is_certificate_hopeless(const Answer& answer, LocalTime now);
    void back_off(Line& line, const Answer& answer, LocalTime now);
    void spare_strangers(bool keeps_session, LocalTime now);
    bool has_cluster_changed(Line& line, const Answer& answer, LocalTime now);

    Terms terms_;
    Servers servers_;
    std::string cluster_;  ///< that has made the first decision
    CallId last_call_{terms_.counters_from};
    /// The latest calls that room_at() counts, and when they were sent.
    std::deque<std::pair<CallId, LocalTime>> started_;
    std::size_t slow_calls_ = 0;  ///< on all lines
    Duration answer_time_;        ///< of the last call without a wait
    LocalTime saves_connections_until_ = at_once;
    std::uint64_t failures_ = 0;
    std::size_t bad_certificates_ = 0;  ///< in a row
    LocalTime bad_certificates_since_;
    /// What other clusters have done since the last decision.
    struct Strangers {
        std::optional<LocalTime> first_answer{};
        std::optional<LocalTime> everywhere_since{};  ///< at all addresses
        LocalTime next_session_call = at_once;
        LocalTime next_other_call = at_once;
        bool have_replaced_ours = false;

        LocalTime next_call(bool keeps_session) const {
            return keeps_session ? next_session_call : next_other_call;
        }
    } strangers_;
    bool has_reached_ = false;
    bool has_met_other_cluster_ = false;
    bool has_warned_ = false;  ///< about the current outage
};

}  // namespace lockstep::holder
