// HTTP/1, as in RFC 9112. Headers are never shown, because they carry credentials.
#include "extras/real/wire/decoding.hpp"
#include "extras/real/wire/etcd_calls.hpp"

#include <boost/beast/http/basic_parser.hpp>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <limits>
#include <optional>

namespace lockstep::real {
namespace {

namespace beast = boost::beast;

/// Reads one message. Keeps its first line, and the beginning of its body.
template <bool IsRequest>
class HttpMessage final : public beast::http::basic_parser<IsRequest> {
public:
    HttpMessage() {
        constexpr std::uint32_t longest_header = 1 << 20;
        this->header_limit(longest_header);
        this->body_limit(std::numeric_limits<std::uint64_t>::max());
    }

    /// Takes the next part of this message off the bytes. Returns false if it needs more of them.
    bool read(std::string_view& bytes) {
        if (bytes.empty()) return false;
        beast::error_code error;
        const std::size_t used = this->put(boost::asio::buffer(bytes.data(), bytes.size()), error);
        bytes.remove_prefix(used);
        if (error && error != beast::http::error::need_more) throw Unreadable();
        // Some servers accept lines that end without CR. Beast would wait for ever.
        if (!this->is_header_done() && bytes.find("\n\n", used > 0 ? 0 : searched_) != bytes.npos)
            throw Unreadable();
        searched_ = bytes.empty() ? 0 : bytes.size() - 1;
        return !error;
    }

    std::string method;
    std::string target;
    int status = 0;
    Wording headers;  ///< has only their hash
    std::string body;
    std::uint64_t body_size = 0;
    bool has_whole_chunk = false;

private:
    using Text = beast::string_view;
    using Error = beast::error_code;

    void on_request_impl(beast::http::verb /*verb*/, Text name, Text path, int /*version*/,
                         Error& /*error*/) override {
        method.assign(name.data(), name.size());
        target.assign(path.data(), path.size());
    }
    void on_response_impl(int code, Text /*reason*/, int /*version*/, Error& /*error*/) override {
        status = code;
    }
    std::size_t on_body_impl(Text part, Error& /*error*/) override {
        constexpr std::size_t longest_kept = std::size_t{1} << 23;
        body.append(part.data(), std::min(part.size(), longest_kept - body.size()));
        body_size += part.size();
        return part.size();
    }
    std::size_t on_chunk_body_impl(std::uint64_t left, Text part, Error& error) override {
        has_whole_chunk = has_whole_chunk || left == part.size();
        return on_body_impl(part, error);
    }
    void on_field_impl(beast::http::field /*field*/, Text name, Text value,
                       Error& /*error*/) override {
        for (const Text part : {name, value}) headers.add_to_hash({part.data(), part.size()});
    }
    void on_header_impl(Error& /*error*/) override {}
    void on_body_init_impl(const boost::optional<std::uint64_t>& /*size*/,
                           Error& /*error*/) override {}
    void on_chunk_header_impl(std::uint64_t /*size*/, Text /*extensions*/,
                              Error& /*error*/) override {}
    void on_finish_impl(Error& /*error*/) override {}

    std::size_t searched_ = 0;  ///< so many of the unused bytes have no empty line
};

/// Leaves out the query, and the scheme and host that a request to a proxy has.
std::string_view path_of(std::string_view target) {
    target = target.substr(0, target.find('?'));
    const std::size_t scheme = target.starts_with('/') ? target.npos : target.find("://");
    if (scheme == target.npos) return target;
    const std::size_t path = target.find('/', scheme + 3);
    return path == target.npos ? "/" : target.substr(path);
}

class HttpWire final : public Wire {
public:
    explicit HttpWire(const Secrets& secrets) : secrets_(secrets) {}

    Words request(std::string_view bytes) override {
        if (is_tunnel_) throw Unreadable();
        add_to_buffer(sent_, bytes);
        std::string_view rest = sent_;
        while (read_request(rest)) {
        }
        sent_.erase(0, sent_.size() - rest.size());
        if (!request_) return draft_.words(true);
        Draft so_far = draft_;
        so_far.add(request_->is_header_done() ? words_of(*request_) : Words());
        return so_far.words(false);
    }

    std::vector<Reply> replies(std::string_view bytes) override {
        if (is_tunnel_) throw Unreadable();
        add_to_buffer(received_, bytes);
        std::vector<Reply> all;
        std::string_view rest = received_;
        for (bool goes_on = true; goes_on && !is_tunnel_;) {
            auto& response = response_ ? *response_ : response_.emplace();
            if (!response.got_some())
                response.skip(!awaited_.empty() && awaited_.front().method == "HEAD");
            goes_on = response.read(rest);
            if (!has_replied_ && is_reply(response, goes_on)) all.push_back(reply_of(response));
            if (!response.is_done()) continue;
            response_.reset();
            has_replied_ = false;
        }
        received_.erase(0, received_.size() - rest.size());
        return all;
    }

private:
    struct Awaited {
        std::string method;
        std::string path;
    };

    /// Takes the next part of a request off the bytes. Returns false if it needs more of them.
    bool read_request(std::string_view& bytes) {
        if (!request_) {
            // Empty lines may stand before a request.
            bytes.remove_prefix(std::min(bytes.find_first_not_of("\r\n"), bytes.size()));
            if (bytes.empty()) return false;
            request_.emplace();
        }
        const bool had_header = request_->is_header_done();
        const bool goes_on = request_->read(bytes);
        // A server may reply before it has the body.
        if (!had_header && request_->is_header_done()) {
            awaited_.push_back({request_->method, std::string(path_of(request_->target))});
            draft_.expect_reply();
        }
        if (!request_->is_done()) return goes_on;
        draft_.add(words_of(*request_));
        request_.reset();
        return true;
    }

    Words words_of(const HttpMessage<true>& message) const {
        Words words{.text = text_wording(message.method + " " + message.target) + body_of(message),
                    .only_reads = is_among(message.method, " GET HEAD OPTIONS ")};
        words.text.show(message.headers);
        const std::string_view path = path_of(message.target);
        if (message.method == "POST" && is_etcd_path(path)) {
            if (!message.is_done()) return words;  // its names are in the body
            if (std::optional<Words> call = etcd_request(path, message.body)) {
                call->text.gist = words.text.gist;
                call->text.hash = words.text.hash;
                return *call;
            }
        }
        add_name(words, path);
        return words;
    }

    /// A body without a length may be a stream that never ends, such as a watch. So the first chunk
    /// completes the reply, or else the bytes that came with the header. The rest counts as pushes.
    bool is_reply(const HttpMessage<false>& message, bool has_more_bytes) const {
        if (!message.is_header_done() || awaited_.empty()) return false;
        if (message.status / 100 == 1) return message.status == switches_protocols;
        return message.is_done() || message.has_whole_chunk ||
               (!message.chunked() && !message.content_length() && !has_more_bytes);
    }

    Reply reply_of(const HttpMessage<false>& message) {
        is_tunnel_ = message.status == switches_protocols ||
                     (awaited_.front().method == "CONNECT" && message.status / 100 == 2);
        Wording text = std::to_string(message.status) + body_of(message);
        if (const auto of_etcd = etcd_reply(awaited_.front().path, message.body))
            text = Wording(text.gist, *of_etcd);
        awaited_.pop_front();
        has_replied_ = true;
        return {text};
    }

    template <bool IsRequest>
    Wording body_of(const HttpMessage<IsRequest>& message) const {
        constexpr std::size_t longest_gist = 100;
        constexpr std::size_t longest_start = 4'000;
        const std::string_view start = std::string_view(message.body).substr(0, longest_start);
        std::string gist = shown_value(start);
        if (gist.empty()) return {};
        gist = gist == "<" + std::to_string(start.size()) + " bytes>"
                   ? "<" + std::to_string(message.body_size) + " bytes>"
                   : shortened(secrets_.gist_of_value(gist), longest_gist);
        // This is called for each piece of a request, so only the last call may read all of it.
        Wording body =
            IsRequest && !message.is_done()
                ? shortened(secrets_.hidden_in_start(text_wording(start).shown), longest_gist)
                : value_wording(message.body, secrets_);
        body.gist = gist;
        return " " + body;
    }

    static constexpr int switches_protocols = 101;

    const Secrets& secrets_;
    std::string sent_;
    std::string received_;
    std::optional<HttpMessage<true>> request_;  ///< one that has begun, and is not whole
    std::optional<HttpMessage<false>> response_;
    Draft draft_;
    std::deque<Awaited> awaited_;  ///< the requests without a reply
    bool has_replied_ = false;     ///< `response_` has been returned, but its body goes on
    bool is_tunnel_ = false;       ///< another protocol has begun
};

}  // namespace

std::unique_ptr<Wire> http_wire(std::string_view first, Secrets& secrets) {
    const std::string_view line = first.substr(0, first.find("\r\n"));
    if (!line.ends_with(" HTTP/1.1") && !line.ends_with(" HTTP/1.0")) return nullptr;
    return std::make_unique<HttpWire>(secrets);
}

}  // namespace lockstep::real
