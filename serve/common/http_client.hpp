#pragma once

#include "core/base/result.hpp"
#include "core/base/time.hpp"

#include "serve/common/tls.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::serve {

struct HttpCall {
    std::string method;
    std::string target;  ///< path and query, percent-encoded
    std::string body{};
    std::string idempotency_key{};
    Duration timeout = seconds(10);  ///< for the whole call, with connecting
};

struct HttpAnswer {
    enum class Problem : std::uint8_t {
        None,
        NotSent,      ///< no connection: the server has done nothing
        Credentials,  ///< one side refused the other's certificate; a retry cannot help
        Unknown,      ///< the server may have acted
    };
    Problem problem = Problem::None;
    int status = 0;    ///< 0 if there is a problem
    std::string body;  ///< if there is a problem: its description
};

/// Splits "URL[,URL...]" into URLs of the form scheme://host:port. HOST:PORT alone means https with
/// TLS files, and http without. The default port is 7400. Refuses http together with TLS files.
Result<std::vector<std::string>> parse_servers(std::string_view list, const TlsFiles& tls);

/// Encodes a path segment or the value of a query parameter.
std::string percent_encoded(std::string_view text);

/// A blocking client that keeps its connections open. It ignores proxy variables and redirects.
/// With TLS, it accepts only a certificate with the role `server` and the host of the URL.
class HttpClient {
public:
    static Result<HttpClient> open(const TlsFiles& tls);

    /// Lets the caller attend to other events during a call.
    struct Interruption {
        int descriptor = -1;            ///< wakes the client up when it is readable
        std::function<bool()> give_up;  ///< called after each wake-up; true abandons the call
    };

    /// `server` comes from parse_servers().
    HttpAnswer call(const std::string& server, const HttpCall& call);
    HttpAnswer call(const std::string& server, const HttpCall& call,
                    const Interruption& interruption);

private:
    struct Free {
        void operator()(void* connections) const;
    };

    TlsFiles tls_;
    std::unique_ptr<void, Free> connections_;  ///< libcurl's multi handle
};

}  // namespace lockstep::serve
