// HTTP/1. Headers are never shown, because they carry credentials.
#include "tools/verify/wire/wire.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <optional>
#include <utility>

namespace lockstep::verify {
namespace {

constexpr std::size_t longest_body = 100;

/// The messages of one direction.
class Messages {
public:
    struct Head {
        std::string line;
        std::string_view body;  ///< what has come of it
        bool is_whole = false;
    };

    void add(std::string_view bytes) {
        if (std::exchange(is_over_, false)) buffer_.clear();
        add_to_buffer(buffer_, bytes);
    }
    /// Drops the message when the next bytes come.
    void finish() { is_over_ = true; }

    std::optional<Head> head() const {
        const std::size_t end = buffer_.find("\r\n\r\n");
        if (end == std::string::npos) return std::nullopt;
        std::string headers = buffer_.substr(0, end + 2);
        Head head{headers.substr(0, headers.find('\r')), std::string_view(buffer_).substr(end + 4)};
        std::ranges::transform(headers, headers.begin(),
                               [](unsigned char c) { return std::tolower(c); });
        if (headers.find("\r\ntransfer-encoding: chunked") != std::string::npos) {
            head.is_whole = head.body.ends_with("0\r\n\r\n");
            head.body.remove_prefix(std::min(head.body.find('\n'), head.body.size() - 1) + 1);
            head.body = head.body.substr(0, head.body.find("\r\n"));
            return head;
        }
        std::size_t size = 0;
        if (const std::size_t at = headers.find("\r\ncontent-length:"); at != std::string::npos)
            if (const std::size_t digit = headers.find_first_of("0123456789", at);
                digit != std::string::npos)
                std::from_chars(&headers[digit], &headers.back(), size);
        head.is_whole = head.body.size() >= size;
        return head;
    }

private:
    std::string buffer_;
    bool is_over_ = false;
};

class HttpWire final : public Wire {
public:
    explicit HttpWire(const Secrets& secrets) : secrets_(secrets) {}

    Words request(std::string_view bytes) override {
        asked_.add(bytes);
        const auto head = asked_.head();
        if (!head) return {};
        if (head->is_whole) asked_.finish();
        told_.finish();
        is_answered_ = false;
        return {text_of(head->line.substr(0, head->line.rfind(" HTTP/")), head->body),
                head->is_whole};
    }

    std::vector<Reply> replies(std::string_view bytes) override {
        // What follows is the rest of a stream, such as a watch.
        if (is_answered_) return {};
        told_.add(bytes);
        const auto head = told_.head();
        if (!head || (!head->is_whole && head->body.empty())) return {};
        const std::string status = head->line.substr(head->line.find(' ') + 1, 3);
        if (status == "101") throw Unreadable();
        is_answered_ = status != "100";
        const Reply reply{text_of(status, head->body)};
        told_.finish();
        return is_answered_ ? std::vector{reply} : std::vector<Reply>();
    }

private:
    std::string text_of(const std::string& line, std::string_view body) const {
        if (body.empty()) return shown_value(line);
        return shown_value(line) + " " +
               shortened(secrets_.hidden(shown_value(body)), longest_body);
    }

    const Secrets& secrets_;
    Messages asked_;
    Messages told_;
    bool is_answered_ = false;
};

}  // namespace

std::unique_ptr<Wire> http_wire(std::string_view first, Secrets& secrets) {
    const std::string_view line = first.substr(0, first.find("\r\n"));
    if (!line.ends_with(" HTTP/1.1") && !line.ends_with(" HTTP/1.0")) return nullptr;
    return std::make_unique<HttpWire>(secrets);
}

}  // namespace lockstep::verify
