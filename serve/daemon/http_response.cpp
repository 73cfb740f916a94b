#include "serve/daemon/http_response.hpp"

#include <boost/beast/http/status.hpp>

namespace lockstep::serve {

void append_response(std::string& out, const node::Response& response, const Framing& framing) {
    const auto reason = boost::beast::http::obsolete_reason(
        static_cast<boost::beast::http::status>(response.status));
    out.append("HTTP/1.1 ").append(std::to_string(response.status)).append(" ");
    out.append(reason.data(), reason.size());
    out.append("\r\nContent-Type: ").append(framing.content_type);
    out.append("\r\nContent-Length: ").append(std::to_string(response.body.size()));
    // A client of HTTP/1.0 keeps its connection only if the response says so.
    out.append(framing.keep_alive ? "\r\nConnection: keep-alive" : "\r\nConnection: close");
    if (!response.allow.empty()) out.append("\r\nAllow: ").append(response.allow);
    if (response.status == 503) out.append("\r\nRetry-After: 1");
    out.append("\r\n\r\n");
    if (framing.with_body) out.append(response.body);
}

}  // namespace lockstep::serve
