#include "serve/daemon/net/http_request.hpp"

#include "core/base/format.hpp"

#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/error.hpp>

#include <algorithm>
#include <cctype>
#include <utility>

namespace lockstep::serve {
namespace {

namespace beast = boost::beast;
namespace http = beast::http;

/// True for HOST or HOST:PORT as a URL has them (RFC 3986, 3.2.2). The host may be empty.
bool is_host_and_port(std::string_view text) {
    const bool brackets = text.starts_with('[');
    const std::size_t end = text.find(brackets ? ']' : ':');
    if (brackets && end == std::string_view::npos) return false;
    const std::string_view host = brackets ? text.substr(1, end - 1) : text.substr(0, end);
    const std::string_view port = text.substr(brackets ? end + 1 : host.size());
    const auto is_allowed = [](char c) {
        return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
               std::string_view("-._~%!$&'()*+,;=:").contains(c);
    };
    return std::ranges::all_of(host, is_allowed) &&
           (port.empty() || (port.front() == ':' &&
                             port.find_first_not_of("0123456789", 1) == std::string_view::npos));
}

/// Beast checks the syntax. This class keeps the parts that lockstepd needs.
class RequestParser final : public http::basic_parser<true> {
public:
    explicit RequestParser(HttpRequest& request) : request_(request) {
        header_limit(max_head);
        body_limit(node::max_body);
        eager(true);
    }

    bool expects_continue() const { return expects_continue_; }
    /// A proxy of HTTP/1.0 may have seen another end of the request (RFC 9112, 6.1).
    bool must_close() const { return old_version_ && has_encoding_; }
    const char* objection() const { return objection_; }

private:
    using Text = beast::string_view;
    using Code = beast::error_code;

    void object(const char* why, Code& error) {
        objection_ = why;
        error = http::error::bad_value;
    }

    void check_host(Text value, Code& error) {
        if (std::exchange(has_host_, true)) object("it has two Host headers", error);
        if (!is_host_and_port({value.data(), value.size()}))
            object("its Host header is malformed; expected HOST or HOST:PORT", error);
    }

    void on_request_impl(http::verb, Text method, Text target, int version, Code&) override {
        request_.method.assign(method.data(), method.size());
        // A request through a proxy may name the scheme and the host.
        if (target.starts_with("http://") || target.starts_with("https://"))
            target.remove_prefix(std::min(target.find('/', target.find(':') + 3), target.size()));
        request_.target.assign(target.data(), target.size());
        old_version_ = version < 11;
    }

    /// Newer versions of Boost demand this function. Older ones give trailers to the next one.
    [[maybe_unused]] void on_trailer_field_impl(http::field, Text, Text, Code&) {}
    void on_field_impl(http::field field, Text name, Text value, Code& error) override {
        if (is_header_done()) return;  // a trailer
        if (field == http::field::origin) request_.has_origin = true;
        if (field == http::field::host) check_host(value, error);
        if (field == http::field::transfer_encoding) has_encoding_ = true;
        if (field == http::field::upgrade) request_.upgrade.assign(value.data(), value.size());
        if (field == http::field::expect)
            expects_continue_ = !old_version_ && beast::iequals(value, "100-continue");
        if (field == http::field::transfer_encoding && !beast::iequals(value, "chunked"))
            object("the only known Transfer-Encoding is chunked", error);
        if (beast::iequals(name, "Lockstep-Cluster")) {
            if (!request_.cluster.empty()) object("it has two Lockstep-Cluster headers", error);
            request_.cluster.assign(value.data(), value.size());
        }
        if (!beast::iequals(name, "Idempotency-Key")) return;
        if (!request_.idempotency_key.empty()) object("it has two Idempotency-Key headers", error);
        request_.idempotency_key.assign(value.data(), value.size());
    }

    void on_header_impl(Code& error) override {
        if (!has_host_ && !old_version_) object("it has no Host header", error);
    }

    std::size_t on_body_impl(Text body, Code&) override {
        request_.body.append(body.data(), body.size());
        return body.size();
    }
    std::size_t on_chunk_body_impl(std::uint64_t, Text body, Code& error) override {
        return on_body_impl(body, error);
    }
    void on_response_impl(int, Text, int, Code&) override {}
    void on_body_init_impl(const boost::optional<std::uint64_t>&, Code&) override {}
    void on_chunk_header_impl(std::uint64_t, Text, Code&) override {}
    void on_finish_impl(Code&) override {}

    HttpRequest& request_;
    const char* objection_ = nullptr;
    bool old_version_ = false;
    bool has_host_ = false;
    bool has_encoding_ = false;
    bool expects_continue_ = false;
};

void reset_request(HttpRequest& request) {
    request.state = HttpRequest::State::Incomplete;
    request.size = 0;
    for (std::string* text : {&request.method, &request.target, &request.body,
                              &request.idempotency_key, &request.cluster, &request.upgrade})
        text->clear();
    request.has_origin = request.keep_alive = request.expects_continue = false;
}

node::Response refusal_for(const RequestParser& parser, const beast::error_code& error) {
    const bool too_long = !error || error == http::error::need_more;
    if (error == http::error::body_limit || (too_long && parser.is_header_done()))
        return node::error_response(
            413, fmt::format("the body is too large; expected at most {} bytes", node::max_body));
    if (error == http::error::header_limit || too_long)
        return node::error_response(
            431,
            fmt::format("the URL and headers are too large; expected at most {} bytes", max_head));
    return node::error_response(
        400, "the request is not valid HTTP/1.1: " +
                 (parser.objection() != nullptr ? parser.objection() : error.message()));
}

}  // namespace

void parse_request(std::string_view input, HttpRequest& request) {
    reset_request(request);
    input = input.substr(0, max_request);
    // Some clients send an empty line after a body.
    const std::size_t skipped = input.starts_with("\r\n") ? 2 : 0;
    if (input == "\r") return;
    const std::string_view rest = input.substr(skipped);
    RequestParser parser(request);
    beast::error_code error;
    // Beast limits the request line and the headers separately.
    const bool long_head =
        rest.size() >= max_head && !rest.substr(0, max_head).contains("\r\n\r\n");
    const std::size_t used =
        parser.put(boost::asio::buffer(rest.data(), long_head ? max_head : rest.size()), error);
    const bool valid = !error || error == http::error::need_more;
    if (!error && parser.is_done()) {
        request.state = HttpRequest::State::Complete;
        request.size = skipped + used;
        request.keep_alive = parser.keep_alive() && !parser.must_close();
    } else if (valid && !long_head && input.size() < max_request) {
        request.expects_continue = parser.is_header_done() && parser.expects_continue();
    } else {
        request.state = HttpRequest::State::Refused;
        request.refusal = refusal_for(parser, error);
    }
}

}  // namespace lockstep::serve
