#pragma once

#include "core/events/lock_events.hpp"
#include "properties/facts/context.hpp"

#include <array>
#include <cstdint>
#include <vector>

namespace lockstep::kinds {
inline const ViolationKind request_applied_twice{Lock6, "request-applied-twice"};
inline const ViolationKind answers_disagree{Lock6, "answers-disagree"};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// LOCK-6 RetriesAreIdempotent: a request, which is a pair (session, seq), takes effect at most
/// once. All its answers are equal, except that they may advance in this order: queued, granted,
/// cancelled, stale, session over.
///
/// Answers are compared by the index up to which the server had applied the log, not by their time.
/// A leader that was replaced may still report what was true at its index. The last `kept` requests
/// of each session are remembered. Answers to older requests are not compared.
class Retries {
public:
    explicit Retries(Context& context) : context_(context) {}

    void on(const Stamp&, const events::Granted&);
    void on(const Stamp&, const events::Queued&);
    void on(const Stamp&, const events::Refused&);
    void on(const Stamp&, const events::Released&);
    void on(const Stamp&, const events::Cancelled&);
    void on(const Stamp&, const events::HoldEnded&);
    void on(const Stamp&, const events::SessionEnded&);
    void on(const Stamp&, const events::Answered&);

private:
    /// The stages of a request's answers, in their order.
    enum Stage : std::uint8_t { Waiting, Final, Undone, Stale, stages };
    struct Span {
        LogIndex first;  ///< zero if no answer had this stage
        LogIndex last;
    };
    struct Request {
        RequestSeq seq;
        std::uint8_t effects = 0;  ///< one bit for each effect, see retries.cpp
        events::AnswerStatus status{};
        FencingToken token;  ///< the token in the final answer
        LockId lock;
        std::array<Span, stages> answered;
    };
    static constexpr std::size_t kept = 16;
    using Requests = std::array<Request, kept>;  ///< by seq modulo `kept`
    struct Ended {
        SessionId session;
        LogIndex index;
    };
    static constexpr std::size_t ended_kept = 64;

    /// Returns the record of the request, or nullptr if the request is too old.
    Request* find(SessionId session, RequestSeq seq);
    /// A log entry had an effect on the request. It is a violation if an effect in `excluded` came
    /// before.
    void effect(const Stamp&, LockId lock, SessionId session, RequestSeq seq, std::uint8_t bit,
                std::uint8_t excluded);
    void answered_after_end(const Stamp&, const events::Answered&);
    void answered_stranger(const Stamp& stamp, const events::Answered& e);
    void over_too_early(const Stamp&, const events::Answered&);
    void compare(const Stamp&, const events::Answered&, Request&);
    void differs(const Stamp&, const events::Answered&, const Request&, Stage stage);

    Context& context_;
    FlatMap<SessionId, std::size_t> places_;  ///< place of each open session in `pool_`
    std::vector<Requests> pool_;
    std::vector<std::size_t> unused_;
    std::array<Ended, ended_kept> ended_;  ///< the sessions that ended last, as a ring buffer
    std::size_t ended_count_ = 0;
};

}  // namespace lockstep::properties
