#pragma once

#include "core/base/result.hpp"
#include "core/base/time.hpp"
#include "serve/common/tls.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::serve {

struct HttpCall {
    std::string method;
    std::string target;  ///< path and query, percent-encoded
    std::string body{};
    std::string idempotency_key{};
    Duration timeout = seconds(10);  ///< for the whole call, with connecting
    bool fresh = false;     ///< makes a new connection, and closes the idle ones unless they answer
    bool apart = false;     ///< shares its connections only with other such calls
    bool waits = false;     ///< it may stay open for long
    std::string cluster{};  ///< unless empty, the server of another cluster must not act
    std::vector<std::string> headers{};  ///< further ones, as "Name: value"
    bool streams = false;  ///< each line of a 200 is an answer; see HttpAnswer::goes_on
};

struct HttpAnswer {
    enum class Problem : std::uint8_t {
        None,
        NotSent,      ///< no connection: the server has done nothing
        Credentials,  ///< one side refused the other's certificate; a retry cannot help
        Unknown,      ///< the server may have acted
    };
    Problem problem = Problem::None;
    int status = 0;                  ///< 0 if there is a problem
    std::string body;                ///< if there is a problem: its description
    bool has_changed_files = false;  ///< with Credentials: the client's own files are unusable now
    std::string address{};           ///< with a status: the IP address that has answered
    bool is_overloaded = false;  ///< with NotSent: the server let the TLS handshake wait in vain
    bool goes_on = false;        ///< the body is one line of a stream, and the call is still open
};

/// The description of a problem that no retry can cure, although no certificate was refused.
inline constexpr std::string_view server_without_tls =
    "this server does not use TLS, so omit the TLS files";

/// Splits "URL[,URL...]" into URLs of the form scheme://host:port. HOST:PORT alone means https with
/// TLS files, and http without. The default port is 7400, or 2379 for etcd. Refuses http together
/// with TLS files.
Result<std::vector<std::string>> parse_servers(std::string_view list, const TlsFiles& tls);

/// Returns HOST:PORT of a URL from parse_servers().
std::string address_in(std::string_view server);

/// A client that keeps its connections open. It ignores proxy variables and redirects. With TLS, it
/// accepts only a certificate with the host of the URL and, except from etcd, the role `server`.
/// Each `server` comes from parse_servers().
class HttpClient {
public:
    static Result<HttpClient> open(const TlsFiles& tls);

    /// Begins to look up the names of these servers, so that a later change of servers is quick.
    /// From now on, call() waits for a lookup at most for `patience`.
    void prepare(const std::vector<std::string>& servers, Duration patience);

    /// Blocks. The call's timeout begins when the server's name has been looked up. Do not use it
    /// while calls of start() are open.
    HttpAnswer call(const std::string& server, const HttpCall& call);

    /// Does not block. The call's timeout includes a lookup, which goes on after that time.
    void start(std::uint64_t id, const std::string& server, const HttpCall& call);
    /// What the open call would end with if its time were over now.
    HttpAnswer timeout_of(std::uint64_t id) const;
    /// Call this if `answer` is not from the caller's cluster. It drops the kept connections that
    /// `apart` selects (see HttpCall), and tries another address of the server's name next.
    void avoid(const std::string& server, const HttpAnswer& answer, bool apart = false);
    /// Closes the call's connection. It gets no answer.
    void hang_up(std::uint64_t id);
    /// Does what can be done without waiting. Returns a call that has ended, if any.
    std::optional<std::pair<std::uint64_t, HttpAnswer>> next_answer();
    /// Returns when next_answer() may have work, when `other` is readable, or at `until`.
    void wait(LocalTime until, int other = -1);
    /// Closes all connections. Open calls get no answer.
    void close();

private:
    struct State;
    struct Free {
        void operator()(State* state) const;
    };

    std::unique_ptr<State, Free> state_;
};

}  // namespace lockstep::serve
