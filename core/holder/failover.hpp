#pragma once

#include "core/holder/calls.hpp"
#include "core/holder/terms.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace lockstep::holder {

inline constexpr LocalTime at_once{INT64_MIN};
inline constexpr Duration between_rounds = milliseconds(200);

/// The attempts at one task. At most one call is open.
struct Line {
    Call call{};  ///< the last one
    LocalTime sent{};
    bool open = false;
    LocalTime next = at_once;  ///< no call before then
    std::size_t failures = 0;  ///< in a row
    LocalTime trying_since{};

    bool awaits(CallId id) const { return open && call.id == id; }
    LocalTime due() const { return open ? LocalTime::never() : next; }
};

/// Chooses the server and the timeout of each call, and the time of each retry. All lines stay with
/// one server until a call fails there.
class Failover {
public:
    explicit Failover(Terms terms);

    const Terms& terms() const { return terms_; }
    std::size_t server() const { return server_; }
    CallId last_call() const { return last_call_; }
    /// True once any server has answered.
    bool has_reached() const { return has_reached_; }
    bool has_tried_all(const Line& line) const { return line.failures >= terms_.servers; }

    /// Shortens the call's wait to the servers' limit. Sets its patience, unless it has one.
    void send(Line& line, Call call, LocalTime now, Effects& effects);
    void return_to(std::size_t server) { server_ = server; }
    static void hang_up(Line& line, Effects& effects);
    /// Closes the line's call. Returns a setback if no retry can help.
    std::optional<Setback> take(Line& line, const Answer& answer, LocalTime now, Effects& effects);

private:
    Terms terms_;
    std::size_t server_ = 0;
    CallId last_call_;
    std::size_t bad_certificates_ = 0;  ///< in a row
    bool has_reached_ = false;
    bool has_warned_ = false;  ///< about the current outage
};

}  // namespace lockstep::holder
