// Version 3 of PostgreSQL's protocol: https://www.postgresql.org/docs/current/protocol.html
#include "core/base/format.hpp"
#include "extras/real/wire/decoding.hpp"
#include "extras/real/wire/postgres_values.hpp"
#include "extras/real/wire/sql.hpp"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <utility>

namespace lockstep::real {
namespace {

// The first message of a connection has one of these codes, or the version of the protocol.
constexpr std::uint64_t asks_to_cancel = 80'877'102;
constexpr std::uint64_t asks_for_tls = 80'877'103;
constexpr std::uint64_t asks_for_gss = 80'877'104;

struct PostgresMessage {
    char type;  ///< zero for the first messages, which have none
    Fields fields;
};

/// Takes the first message off the bytes, if it is whole.
std::optional<PostgresMessage> take_message(std::string_view& bytes, bool has_type) {
    const std::size_t start = has_type ? 1 : 0;
    if (bytes.size() < start + 4) return std::nullopt;
    const std::uint64_t size = Fields(bytes.substr(start)).big_endian(4);
    if (size < 4 || (has_type && bytes.front() == '\0')) throw Unreadable();
    if (bytes.size() < start + size) return std::nullopt;
    const PostgresMessage message{has_type ? bytes.front() : '\0',
                                  Fields(bytes.substr(start + 4, size - 4))};
    bytes.remove_prefix(start + size);
    return message;
}

/// The types or the formats of some values. The format 0 is text, and 1 is binary.
using Codes = std::vector<std::uint32_t>;

/// Reads a count, and so many numbers of this size.
Codes codes_in(Fields& fields, std::size_t size) {
    Codes all;
    for (std::uint64_t left = fields.big_endian(2); left > 0; --left)
        all.push_back(static_cast<std::uint32_t>(fields.big_endian(size)));
    return all;
}

class PostgresWire final : public Wire {
public:
    explicit PostgresWire(const Secrets& secrets) : secrets_(secrets) {}

    Words request(std::string_view bytes) override {
        add_to_buffer(sent_, bytes);
        std::string_view rest = sent_;
        while (const auto message = take_message(rest, has_started_)) {
            read_request(message->type, message->fields);
            last_type_ = message->type;
        }
        sent_.erase(0, sent_.size() - rest.size());
        // After these messages, a client waits for the server, or leaves.
        constexpr std::string_view endings("\0pQFSHcfX", 9);
        const bool is_whole = sent_.empty() && (endings.contains(last_type_) ||
                                                (last_type_ == 'd' && is_replicating_));
        if (is_whole && last_type_ == 'H' && std::exchange(has_unflushed_, false))
            await(Awaited::Flush);
        Words words = draft_.words(is_whole);
        if (is_whole) shown_portals_.clear();
        if (words.text.gist.empty()) words.text = words.is_routine ? "(prepares)" : "(commits)";
        return words;
    }

    std::vector<Reply> replies(std::string_view bytes) override {
        std::vector<Reply> all;
        if (!bytes.empty() && std::exchange(has_asked_for_cipher_, false)) {
            if (bytes.front() != 'N') throw Unreadable();
            bytes.remove_prefix(1);
            results_.end_result("no");
            finish_through_ready(all);
        }
        add_to_buffer(received_, bytes);
        std::string_view rest = received_;
        while (const auto message = take_message(rest, true)) {
            if (read_reply(message->type, message->fields)) finish_through_ready(all);
            for (; is_next(Awaited::Flush); awaited_.pop_front()) all.push_back({results_.take()});
        }
        received_.erase(0, received_.size() - rest.size());
        return all;
    }

private:
    /// What the server still owes, in order. Only Flush and Ready count as replies.
    enum class Awaited : std::uint8_t {
        Step,   ///< the answer to Parse, Bind, Describe, Execute or Close
        Flush,  ///< nothing more than the steps before it
        Ready,  ///< ReadyForQuery, or the next demand of a login
    };

    /// The types are empty until the client declares them, or the server describes them.
    struct Statement {
        std::string sql{};
        Codes parameter_types{};
        Codes column_types{};
        bool has_declared_types = false;
    };
    /// All that is needed to read the rows of a result.
    struct Layout {
        std::shared_ptr<Statement> statement = std::make_shared<Statement>();
        Codes formats{};
    };
    struct Portal {
        Words words{};
        std::shared_ptr<Layout> layout = std::make_shared<Layout>();
    };
    struct Pending {
        Awaited what;
        std::shared_ptr<Layout> layout{};  ///< of Describe, Execute and FunctionCall
    };

    /// Returns the layout of the result that the server is sending.
    Layout& layout() {
        return awaited_.empty() || !awaited_.front().layout ? of_simple_query_
                                                            : *awaited_.front().layout;
    }

    void await(Awaited what) {
        awaited_.push_back({what});
        has_unflushed_ = what == Awaited::Step;
        if (what != Awaited::Step) draft_.expect_reply();
    }
    bool is_next(Awaited what) const { return !awaited_.empty() && awaited_.front().what == what; }
    void finish_step() {
        if (is_next(Awaited::Step)) awaited_.pop_front();
    }
    void finish_through_ready(std::vector<Reply>& all) {
        for (bool is_done = false; !is_done && !awaited_.empty(); awaited_.pop_front()) {
            is_done = is_next(Awaited::Ready);
            if (!is_next(Awaited::Step)) all.push_back({results_.take()});
        }
    }

    void read_request(char type, Fields fields) {
        if (std::string_view("PBDEC").contains(type)) await(Awaited::Step);
        if (std::string_view("pQFS").contains(type)) await(Awaited::Ready);
        switch (type) {
            case '\0':
                return read_start(fields);
            case 'p':
                return draft_.add_routine("(logs in)");
            case 'X':
                return draft_.add_routine("(logs out)");
            case 'Q':
                return draft_.add(session_.words_of(fields.text()));
            case 'P':
                return read_parse(fields);
            case 'B':
                return read_bind(fields);
            case 'D':
                return read_describe(fields);
            case 'E':
                return read_execute(fields);
            case 'F':
                return read_function_call(fields);
            case 'S':
                // Outside a transaction block, Sync commits all that was executed since the last.
                if (unsynced_) draft_.add(*unsynced_);
                return unsynced_.reset();
            case 'd':
            case 'c':
            case 'f':
                draft_.add_to_hash(fields.rest());
                if (last_type_ != 'd' || is_replicating_) draft_.add({.text = "(data of COPY)"});
                return;
            default:
                return;
        }
    }

    void read_start(Fields& fields) {
        const std::uint64_t code = fields.big_endian(4);
        if (code == asks_to_cancel)
            return draft_.add({.text = "(cancels a statement)", .only_reads = true});
        has_asked_for_cipher_ = code == asks_for_tls || code == asks_for_gss;
        has_started_ = !has_asked_for_cipher_;
        draft_.add_routine("(logs in)");
        await(Awaited::Ready);
    }

    /// Some clients give each statement and portal a new name, and never close one.
    template <class Value>
    static Value& entry_of(std::map<std::string, Value>& all, std::string_view name) {
        constexpr std::size_t most_entries = 10'000;
        if (all.size() > most_entries) all.clear();
        return all[std::string(name)];
    }

    std::shared_ptr<Statement>& statement_in(Fields& fields) {
        std::shared_ptr<Statement>& statement = entry_of(statements_, fields.text());
        if (!statement) statement = std::make_shared<Statement>();
        return statement;
    }

    void read_parse(Fields& fields) {
        std::shared_ptr<Statement>& statement = statement_in(fields);
        Statement parsed{std::string(fields.text()), codes_in(fields, 4)};
        // A client without a cache has a statement described, and parses it again to execute it.
        const bool is_same = parsed.sql == statement->sql &&
                             (parsed.parameter_types == statement->parameter_types ||
                              (parsed.parameter_types.empty() && !statement->has_declared_types));
        parsed.has_declared_types = !parsed.parameter_types.empty();
        if (!is_same) statement = std::make_shared<Statement>(std::move(parsed));
    }

    void read_describe(Fields& fields) {
        awaited_.back().layout = fields.bytes(1) == "S"
                                     ? std::make_shared<Layout>(Layout{statement_in(fields)})
                                     : entry_of(portals_, fields.text()).layout;
    }

    void read_bind(Fields& fields) {
        const std::string_view portal = fields.text();
        const std::shared_ptr<Statement> statement = statement_in(fields);
        const std::string& sql = statement->sql;
        const Codes formats = codes_in(fields, 2);
        // PREPARE in SQL makes statements, too.
        Words words = session_.words_of(sql.empty() ? "(a prepared statement)" : sql,
                                        values_of(fields, formats, statement->parameter_types));
        words.only_reads = words.only_reads && !sql.empty();
        entry_of(portals_, portal) = {
            words, std::make_shared<Layout>(Layout{statement, codes_in(fields, 2)})};
        entry_of(shown_portals_, portal) = true;
        draft_.add(words);
    }

    void read_execute(Fields& fields) {
        const std::string_view portal = fields.text();
        auto [words, of_rows] = entry_of(portals_, portal);
        awaited_.back().layout = of_rows;
        const bool is_shown = std::exchange(entry_of(shown_portals_, portal), true);
        words.text =
            is_shown ? "" : "(executes) " + (words.text.gist.empty() ? "a cursor" : words.text);
        draft_.add(words);
        if (!unsynced_) unsynced_ = Words{.only_reads = true};
        add_access(*unsynced_, words);
    }

    /// Clients use this message for large objects.
    void read_function_call(Fields& fields) {
        const std::uint64_t function = fields.big_endian(4);
        const Codes formats = codes_in(fields, 2);
        draft_.add({.text = fmt::format("(calls function {}) [", function) +
                            list_of(values_of(fields, formats, {})) + "]"});
        awaited_.back().layout = std::make_shared<Layout>();
        awaited_.back().layout->formats = {static_cast<std::uint32_t>(fields.big_endian(2))};
    }

    /// The parameters of a statement, or the columns of a row.
    std::vector<Wording> values_of(Fields& fields, const Codes& formats, const Codes& types) const {
        std::vector<Wording> all;
        for (std::size_t i = 0, count = fields.big_endian(2); i < count; ++i)
            all.push_back(value_of(fields, formats, types, i));
        return all;
    }

    /// Without formats, all values are text. A single format is that of all values.
    Wording value_of(Fields& fields, const Codes& formats, const Codes& types,
                     std::size_t place) const {
        constexpr std::uint64_t null_value = 0xffff'ffff;
        const std::uint64_t size = fields.big_endian(4);
        if (size == null_value) return "null";
        const bool is_binary =
            !formats.empty() && formats[std::min(place, formats.size() - 1)] != 0;
        return postgres_value(fields.bytes(size), is_binary,
                              place < types.size() ? types[place] : 0, secrets_);
    }

    void read_row(Fields& fields) {
        const std::string_view bytes = fields.rest();
        results_.add_row(bytes,
                         results_.wants_values()
                             ? values_of(fields, layout().formats, layout().statement->column_types)
                             : std::vector<Wording>());
    }

    /// Returns true if the server now waits for the client. Notices and notifications, which may
    /// come at any time, change nothing.
    bool read_reply(char type, Fields fields) {
        constexpr std::uint64_t login_is_ok = 0;
        constexpr std::uint64_t last_of_sasl = 12;
        switch (type) {
            case 'Z':
                return true;
            case 'R': {
                const std::uint64_t demand = fields.big_endian(4);
                return demand != login_is_ok && demand != last_of_sasl;
            }
            case 'E':
                return read_error(fields);
            case 'W':
                is_replicating_ = true;
                return true;
            case 'G':
                begin_copy();
                break;
            case 'T':
                read_description(fields);
                break;
            case 't':
                layout().statement->parameter_types = codes_in(fields, 4);
                break;
            case 'V':
                results_.end_result(value_of(fields, layout().formats, {}, 0));
                break;
            case 'D':
                read_row(fields);
                break;
            case 's':
                results_.end_result("no rows");
                break;
            case 'C': {
                const std::string_view tag = fields.text();
                results_.end_result(tag == "SELECT 0" ? "no rows" : shown_value(tag));
                break;
            }
            default:
                break;
        }
        if (std::string_view("123TnCIs").contains(type)) finish_step();
        return false;
    }

    /// While it takes the data of an executed COPY, the server ignores the Sync after that Execute.
    void begin_copy() {
        if (is_next(Awaited::Step) && awaited_.size() > 1 && awaited_[1].what == Awaited::Ready)
            awaited_[1].what = Awaited::Flush;
    }

    void read_description(Fields& fields) {
        Layout& described = layout();
        Codes& types = described.statement->column_types;
        types.clear();
        described.formats.clear();
        std::vector<std::string> columns;
        for (std::uint64_t left = fields.big_endian(2); left > 0; --left) {
            columns.emplace_back(fields.text());
            fields.bytes(4 + 2);  // its table, and its place there
            types.push_back(static_cast<std::uint32_t>(fields.big_endian(4)));
            fields.bytes(2 + 4);  // the size and the modifier of its type
            described.formats.push_back(static_cast<std::uint32_t>(fields.big_endian(2)));
        }
        results_.describe(columns);
    }

    /// Returns true if the error ends the connection, so that no ReadyForQuery follows.
    bool read_error(Fields& fields) {
        bool is_fatal = false;
        while (const std::uint64_t code = fields.big_endian(1)) {
            const std::string_view text = fields.text();
            if (code == 'M') results_.add_error(text);
            if (code == 'S' || code == 'V') is_fatal = is_fatal || is_among(text, " FATAL PANIC ");
        }
        // The server skips all further steps until Sync.
        const auto sync = std::ranges::find(awaited_, Awaited::Ready, &Pending::what);
        awaited_.erase(std::remove_if(awaited_.begin(), sync,
                                      [](const Pending& one) { return one.what == Awaited::Step; }),
                       sync);
        return is_fatal;
    }

    const Secrets& secrets_;
    std::string sent_;
    std::string received_;
    bool has_started_ = false;
    bool has_asked_for_cipher_ = false;
    bool is_replicating_ = false;
    char last_type_ = 'P';

    Draft draft_;
    SqlSession session_{Dialect::Postgres};
    std::map<std::string, std::shared_ptr<Statement>> statements_;
    std::map<std::string, Portal> portals_;
    std::map<std::string, bool> shown_portals_;  ///< in the text of this request
    std::optional<Words> unsynced_;              ///< what was executed since the last Sync

    std::deque<Pending> awaited_;
    Layout of_simple_query_;
    bool has_unflushed_ = false;  ///< a step was sent after the last message that gets a reply
    SqlResults results_;
};

}  // namespace

std::unique_ptr<Wire> postgres_wire(std::string_view first, Secrets& secrets) {
    constexpr std::uint64_t major_version = 3;
    if (first.size() < 8 || !first.starts_with(std::string_view("\0\0", 2))) return nullptr;
    const std::uint64_t code = Fields(first.substr(4)).big_endian(4);
    if ((code < asks_to_cancel || code > asks_for_gss) && code >> 16 != major_version)
        return nullptr;
    return std::make_unique<PostgresWire>(secrets);
}

}  // namespace lockstep::real
