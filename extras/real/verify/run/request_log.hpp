#pragma once

#include "extras/real/sandbox/world.hpp"
#include "extras/real/verify/model/observed.hpp"
#include "extras/real/verify/run/request.hpp"
#include "extras/real/verify/run/site.hpp"
#include "extras/real/wire/wire.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace lockstep::real::verify {

/// Decodes what one machine sends and gets. That gives requests for stories, and hints for the
/// search. It also tells whether the machine still does anything new.
class RequestLog {
public:
    /// What the caller knows about some bytes, or about the end of a call on a file.
    struct Sight {
        std::optional<std::size_t> place{};  ///< in Observed::places, if it is recorded
        bool is_struck = false;
        /// Is asked at each Moment::Request and Moment::Reply whether a fault strikes there.
        std::function<bool(Moment, std::uint32_t)> strikes = [](Moment, std::uint32_t) {
            return false;
        };
    };
    struct Noted {
        Hint hint{};
        std::vector<std::uint64_t> names{};
    };

    RequestLog(Site& site, std::string who) : site_(site), who_(std::move(who)) {}

    /// These return the request in a few words.
    std::string add(const sandbox::Tap::Bytes& bytes, const Sight& sight);
    std::string add(const sandbox::Tap::FileCall& call, std::optional<std::size_t> start,
                    const Sight& sight);
    /// See sandbox::Tap::holds_writer().
    void add_write(std::uint64_t connection, std::string_view bytes);
    /// The story shows it like a request, but it gets no number and no hint.
    void add_failed_connection(std::string server, bool is_refused);

    std::uint32_t requests() const { return requests_; }
    /// When the machine last did something that it had not done since forget().
    Duration last_news() const { return last_news_; }
    void forget();
    /// Returns all requests in their order, also those without a reply. Call it once.
    std::vector<Request> finish();
    /// After finish(): one for each request that has a recorded place.
    const std::deque<Noted>& noted() const { return noted_; }

private:
    struct Open {
        Request request;
        Noted* noted = nullptr;
        Wording text{};
        Wording reply{};
        Wording changes{};
        std::string few_words{};
        std::string raw{};        ///< the first bytes of an unknown protocol
        std::uint64_t bytes = 0;  ///< a hash of all that was sent and got
        std::size_t size = 0;
        bool is_whole = false;
        std::size_t expected = 1;  ///< this and the next two count replies
        std::size_t replies = 0;
        std::size_t routine_replies = 0;
    };
    struct Connection {
        std::unique_ptr<Wire> wire;  ///< null: requests and replies are shown by their size
        bool has_sent = false;
        std::deque<Open> open;
        /// When the program last sent a part of a request that is not whole yet. A send that
        /// follows at once belongs to the same request, so it is no new Moment::Request.
        std::optional<Duration> sending;
        /// Bytes that come right after a reply are taken for its rest.
        Noted* last = nullptr;
        std::string last_words;
        std::optional<Duration> received;
    };
    /// Per-request state for detecting loops. A request is part of a loop if the program has sent
    /// nothing new since it last sent the same request.
    /// Example: in A B A B, the second B is part of a loop. The second A is not, because B was new.
    struct Round {
        std::size_t signatures_then = 0;  ///< how many were known at the latest such request
        std::size_t place = 0;            ///< in `kept_`: the latest such request that was kept
        std::size_t loop = 0;             ///< in `last_rounds_`
    };

    std::string add_send(Connection& connection, const sandbox::Tap::Bytes& bytes,
                         const Sight& sight);
    std::string add_receive(Connection& connection, const sandbox::Tap::Bytes& bytes,
                            const Sight& sight);
    void add_unasked(Connection& connection, const std::string& server, const Sight& sight);
    Open open_request(std::string server, bool is_recorded);
    bool is_news(const Open& open, std::uint64_t shape);
    void put_into_words(Open& open);
    void keep(Open open);
    void store(Request request, Round& round);
    void note(const Open& open);

    Site& site_;
    const std::string who_;
    std::map<std::uint64_t, Connection> connections_;
    std::uint32_t requests_ = 0;
    std::vector<Request> kept_;
    std::size_t kept_bytes_ = 0;       ///< of their texts, since forget()
    std::size_t kept_rounds_ = 0;      ///< since forget()
    std::vector<Noted*> last_rounds_;  ///< of each loop; null if it has had only one
    /// By server: the place in `kept_` of the last failed connection, until the server answers.
    std::map<std::string, std::size_t> unreachable_;
    std::deque<Noted> noted_;
    /// How often the same request got the same reply. The key is a hash of both.
    std::map<std::uint64_t, std::size_t> exchanges_;
    std::set<std::uint64_t> unasked_;  ///< signatures of messages that answer no request

    Duration last_news_;
    std::map<std::uint64_t, std::set<std::uint64_t>> shapes_;  ///< by their outline
    std::map<std::uint64_t, Round> rounds_;
};

/// Returns the hints of all logs, with their relevance. `checked` has the hashes of the names in
/// the requests of the setup and the check.
std::vector<Hint> hints_of(const std::vector<const RequestLog*>& logs,
                           const std::vector<Place>& places,
                           const std::set<std::uint64_t>& checked);

}  // namespace lockstep::real::verify
