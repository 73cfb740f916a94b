// Version 3 of PostgreSQL's protocol: https://www.postgresql.org/docs/current/protocol.html
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "tools/verify/wire/wire.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

namespace lockstep::verify {
namespace {

constexpr std::uint64_t asks_for_tls = 80'877'103;
constexpr std::uint64_t asks_for_gss = 80'877'104;
constexpr std::uint64_t version_3 = 3;
constexpr std::uint64_t null_value = 0xffff'ffff;
constexpr std::size_t longest_value = 40;
constexpr std::size_t most_statements = 1'000;

/// Reads the fields of one message.
class Fields {
public:
    explicit Fields(std::string_view bytes) : rest_(bytes) {}

    bool is_empty() const { return rest_.empty(); }
    std::string_view bytes(std::size_t count) {
        if (count > rest_.size()) throw Unreadable();
        return std::exchange(rest_, rest_.substr(count)).substr(0, count);
    }
    std::uint64_t number(std::size_t size) {
        std::uint64_t value = 0;
        for (const char byte : bytes(size)) value = value << 8 | static_cast<unsigned char>(byte);
        return value;
    }
    std::string text() {
        std::string value(bytes(rest_.find('\0')));
        bytes(1);
        return value;
    }
    /// The parameters of a statement, or the columns of a row. Short binary ones are numbers.
    std::string values(const Secrets& secrets) {
        std::vector<std::string> all;
        for (std::uint64_t left = number(2); left > 0; --left) {
            const std::uint64_t size = number(4);
            const std::string_view value = size == null_value ? "null" : bytes(size);
            const bool is_number = (size == 2 || size == 4 || size == 8) && value.front() == '\0';
            all.push_back(is_number ? std::to_string(Fields(value).number(size))
                                    : shortened(secrets.hidden(shown_value(value)), longest_value));
        }
        return joined(all);
    }

private:
    std::string_view rest_;
};

/// Removes the first message from the buffer, if it is whole. Start-up messages lack a type byte.
std::optional<std::pair<char, std::string>> take_message(std::string& buffer, bool has_type) {
    const std::size_t start = has_type ? 1 : 0;
    if (buffer.size() < start + 4) return std::nullopt;
    const std::uint64_t size = Fields(std::string_view(buffer).substr(start)).number(4);
    if (size < 4) throw Unreadable();
    if (buffer.size() < start + size) return std::nullopt;
    std::pair message(has_type ? buffer.front() : '\0', buffer.substr(start + 4, size - 4));
    buffer.erase(0, start + size);
    return message;
}

class PostgresWire final : public Wire {
public:
    explicit PostgresWire(Secrets& secrets) : secrets_(secrets) {}

    Words request(std::string_view bytes) override {
        add_to_buffer(asked_, bytes);
        while (const auto message = take_message(asked_, has_started_))
            read_request(message->first, Fields(message->second));
        words_.is_whole = words_.is_whole && asked_.empty();
        Words words = words_.is_whole ? std::exchange(words_, none()) : words_;
        if (words.text.empty()) words.text = "(prepares)";
        return words;
    }

    std::vector<Reply> replies(std::string_view bytes) override {
        if (std::exchange(has_asked_for_cipher_, false)) {
            if (bytes != "N") throw Unreadable();
            return {{"no"}};
        }
        add_to_buffer(told_, bytes);
        std::vector<Reply> all;
        while (const auto message = take_message(told_, true)) {
            Fields fields(message->second);
            const bool asks_for_password = message->first == 'R' && fields.number(4) % 12 != 0;
            if (message->first == 'Z' || asks_for_password) {
                all.push_back({joined(std::exchange(results_, {}), "; ")});
                rows_ = 0;
            } else {
                read_reply(message->first, fields);
            }
        }
        return all;
    }

private:
    static Words none() { return {.is_routine = true, .replies = 0}; }

    void add(const std::string& text, bool is_routine) {
        constexpr std::size_t longest_text = 2'000;
        if (words_.text.size() < longest_text)
            words_.text += (words_.text.empty() ? "" : "; ") + text;
        words_.is_routine = words_.is_routine && is_routine;
    }

    void read_request(char type, Fields fields) {
        // Query, Sync, a password and the first messages get a reply. Terminate and Flush end a
        // request, too.
        const bool is_answered = type == 'Q' || type == 'S' || type == 'p' || type == '\0';
        words_.replies += is_answered ? 1 : 0;
        words_.is_whole = is_answered || type == 'X' || type == 'H' || type == 'c';
        if (type == '\0') {
            const std::uint64_t code = fields.number(4);
            has_asked_for_cipher_ = code == asks_for_tls || code == asks_for_gss;
            has_started_ = !has_asked_for_cipher_;
        }
        if (type == '\0' || type == 'p') add("(logs in)", true);
        if (type == 'X') add("(logs out)", true);
        if (type == 'Q') add(shown_value(fields.text()), false);
        if (type == 'd' && words_.text.empty()) add("(data of COPY)", false);
        if (type == 'P') {
            if (statements_.size() > most_statements) statements_.clear();
            std::string& statement = statements_[fields.text()];
            statement = shown_value(fields.text());
        }
        if (type == 'B') read_bind(fields);
    }

    void read_bind(Fields& fields) {
        fields.text();
        const std::string statement = statements_[fields.text()];
        fields.bytes(2 * fields.number(2));
        const std::string values = fields.values(secrets_);
        // Which of the values is the password is not known.
        const bool has_secret = secrets_.hidden_in_command(statement + " x") != statement + " x" ||
                                statement.find("password") != std::string::npos;
        add(values.empty() ? statement
                           : fmt::format("{} [{}]", statement, has_secret ? "***" : values),
            false);
    }

    void read_reply(char type, Fields& fields) {
        if (type == 'D' && ++rows_ == 1) results_.push_back(fields.values(secrets_));
        if (type == 'C') {
            const std::string tag = fields.text();
            if (rows_ > 1) results_.back() += fmt::format(" ({} rows)", rows_);
            if (rows_ == 0) results_.push_back(tag == "SELECT 0" ? "no rows" : tag);
            rows_ = 0;
        }
        while (type == 'E' && !fields.is_empty()) {
            const std::uint64_t code = fields.number(1);
            if (code == 0) break;
            if (const std::string text = fields.text(); code == 'M')
                results_.push_back("ERROR: " + shown_value(text));
        }
    }

    Secrets& secrets_;
    std::string asked_;
    std::string told_;
    bool has_started_ = false;
    bool has_asked_for_cipher_ = false;
    std::map<std::string, std::string> statements_;
    Words words_ = none();
    std::vector<std::string> results_;
    std::uint64_t rows_ = 0;
};

}  // namespace

std::unique_ptr<Wire> postgres_wire(std::string_view first, Secrets& secrets) {
    if (first.size() < 8 || !first.starts_with(std::string_view("\0\0", 2))) return nullptr;
    const std::uint64_t code = Fields(first.substr(4)).number(4);
    if (code != asks_for_tls && code != asks_for_gss && code >> 16 != version_3) return nullptr;
    return std::make_unique<PostgresWire>(secrets);
}

}  // namespace lockstep::verify
