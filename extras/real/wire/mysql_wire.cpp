// The protocol of MySQL and MariaDB since 4.1, without TLS and compression:
// https://dev.mysql.com/doc/dev/mysql-server/latest/PAGE_PROTOCOL.html
#include "extras/real/wire/mysql_replies.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <utility>

namespace lockstep::real {
namespace {

constexpr std::size_t size_of_packet_header = 4;

/// Takes the first packet off the bytes if it is whole, and returns its payload.
std::optional<std::string_view> take_packet(std::string_view& bytes) {
    if (bytes.size() < size_of_packet_header) return std::nullopt;
    const std::size_t size = Fields(bytes).little_endian(3);
    if (bytes.size() < size_of_packet_header + size) return std::nullopt;
    const std::string_view payload = bytes.substr(size_of_packet_header, size);
    bytes.remove_prefix(size_of_packet_header + size);
    return payload;
}

enum class MysqlCommand : std::uint8_t {
    Quit = 0x01,
    UseDatabase = 0x02,
    Query = 0x03,
    ListFields = 0x04,
    Statistics = 0x09,
    ListProcesses = 0x0a,
    Ping = 0x0e,
    ChangeUser = 0x11,
    DumpBinlog = 0x12,
    Prepare = 0x16,
    Execute = 0x17,
    SendLongData = 0x18,
    CloseStatement = 0x19,
    ResetStatement = 0x1a,
    SetOption = 0x1b,
    Fetch = 0x1c,
    DumpBinlogFromId = 0x1e,
    ResetConnection = 0x1f,
    ExecuteInBulk = 0xfa,
};

class MysqlWire final : public Wire {
public:
    explicit MysqlWire(const Secrets& secrets) : secrets_(secrets) {}

    Words request(std::string_view bytes) override {
        if (is_compressed()) throw Unreadable();
        add_to_buffer(sent_, bytes);
        std::string_view rest = sent_;
        while (const auto packet = take_packet(rest)) read_request(Fields(*packet));
        sent_.erase(0, sent_.size() - rest.size());
        return draft_.words(sent_.empty() && phase_ != Phase::File);
    }

    std::vector<Reply> replies(std::string_view bytes) override {
        if (is_compressed()) throw Unreadable();
        add_to_buffer(received_, bytes);
        std::vector<Reply> all;
        std::string_view rest = received_;
        while (const auto packet = take_packet(rest)) {
            if (phase_ == Phase::Greeting) read_greeting(Fields(*packet));
            // A server may also send an error unasked, before it closes an idle connection.
            if (!awaited_.empty() && read_reply(*packet)) all.push_back({results_.take()});
        }
        received_.erase(0, received_.size() - rest.size());
        return all;
    }

private:
    using Form = MysqlReply::Form;
    /// What comes next. Only the greeting is from the server.
    enum class Phase : std::uint8_t { Greeting, Handshake, Login, Commands, File };

    struct Statement {
        std::string sql{};
        std::size_t parameters = 0;
        std::vector<MysqlType> types{};  ///< of the parameters, which are sent only once
        /// The parameters that were sent ahead of Execute, by their place.
        std::map<std::size_t, Wording> long_data{};
        MysqlColumns columns{};
    };
    struct Awaited {
        MysqlReply reply;
        std::shared_ptr<Statement> statement;  ///< never null
    };

    bool has(std::uint64_t capability) const { return (capabilities_ & capability) != 0; }
    bool is_compressed() const { return is_logged_in_ && has(mysql_capability::compression); }

    void await(Form form, std::shared_ptr<Statement> statement = std::make_shared<Statement>()) {
        awaited_.push_back({MysqlReply(form, capabilities_, secrets_), std::move(statement)});
        draft_.expect_reply();
    }
    void add_routine(const std::string& text, Form form = Form::OnePacket) {
        draft_.add_routine(text);
        await(form);
    }

    void read_greeting(Fields fields) {
        fields.bytes(1);
        fields.text();
        fields.bytes(4 + 8 + 1);  // the connection's ID, a part of the challenge, a filler
        capabilities_ = fields.little_endian(2);
        fields.bytes(1 + 2);  // character set and status
        capabilities_ |= fields.little_endian(2) << 16;
        fields.bytes(1 + 6);  // the size of the challenge, a filler
        if (!has(mysql_capability::is_not_mariadb)) capabilities_ |= fields.little_endian(4) << 32;
        phase_ = Phase::Handshake;
    }

    void read_handshake(Fields fields) {
        std::uint64_t wishes = fields.little_endian(4);
        fields.bytes(4 + 1 + 19);  // the largest packet, character set, a filler
        wishes |= fields.little_endian(4) << 32;
        capabilities_ &= wishes;
        if (has(mysql_capability::tls) || !has(mysql_capability::protocol_41)) throw Unreadable();
    }

    void read_request(Fields fields) {
        switch (phase_) {
            case Phase::Greeting:
                throw Unreadable();
            case Phase::Handshake:
                read_handshake(fields);
                [[fallthrough]];
            case Phase::Login:
                phase_ = Phase::Commands;
                return add_routine("(logs in)", Form::Login);
            case Phase::Commands:
                return read_command(fields);
            case Phase::File:
                draft_.add_to_hash(fields.rest());
                if (!fields.rest().empty()) return draft_.add({});
                phase_ = Phase::Commands;
                draft_.add({.text = "(data of LOAD DATA)"});
                return await(Form::TextRows);
        }
    }

    void read_command(Fields fields) {
        using enum MysqlCommand;
        switch (static_cast<MysqlCommand>(fields.little_endian(1))) {
            case Query:
                return read_query(fields);
            case Prepare:
                return read_prepare(fields);
            case Execute:
                return read_execute(fields);
            case ExecuteInBulk:
                return add_without_values(fields, "(in bulk) ", Form::BinaryRows);
            case Fetch:
                return add_without_values(fields, "(fetches) ", Form::Fetched);
            case SendLongData: {
                const std::shared_ptr<Statement> statement = statement_in(fields);
                const std::size_t place = fields.little_endian(2);
                statement->long_data.try_emplace(place, "(a long value)")
                    .first->second.add_to_hash(fields.rest());
                return draft_.add_routine("(sends a long value)");
            }
            case CloseStatement:
                statements_.erase(fields.little_endian(4));
                return draft_.add_routine("(closes a statement)");
            case ResetStatement:
                statement_in(fields)->long_data.clear();
                return add_routine("(resets a statement)");
            case Quit:
                return draft_.add_routine("(logs out)");
            case ChangeUser:
                return add_routine("(logs in)", Form::Login);
            case UseDatabase:
                return add_routine("use " + shown_value(fields.rest()));
            case Ping:
                return add_routine("(ping)");
            case Statistics:
            case SetOption:
                return add_routine("(asks about the connection)");
            case ListFields:
                return add_routine("(lists columns)", Form::FieldList);
            case ListProcesses:
                return add_routine("(lists processes)", Form::TextRows);
            case ResetConnection:
                // This rolls back, and releases the locks of GET_LOCK.
                draft_.add({.text = "(resets the connection)"});
                return await(Form::OnePacket);
            case DumpBinlog:
            case DumpBinlogFromId:
                throw Unreadable();
        }
        draft_.add({.text = "(another command)"});
        await(Form::OnePacket);
    }

    void read_query(Fields& fields) {
        if (has(mysql_capability::query_attributes)) {
            const std::uint64_t count = mysql_number(fields);
            mysql_number(fields);  // the number of sets of them, always 1
            Statement attributes;
            read_parameters(fields, count, attributes);
        }
        draft_.add(session_.words_of(fields.rest()));
        await(Form::TextRows);
    }

    void read_prepare(Fields& fields) {
        last_prepared_ = std::make_shared<Statement>(
            Statement{std::string(fields.rest()), placeholders_in(fields.rest())});
        draft_.add_routine("(prepares)");
        await(Form::Prepared, last_prepared_);
    }

    /// Reads the ID of a statement. An unknown one is the client's mistake, and gets an error.
    std::shared_ptr<Statement> statement_in(Fields& fields) {
        // With this ID, a client of MariaDB need not wait for the reply to Prepare.
        constexpr std::uint64_t the_last_one = 0xffff'ffff;
        const std::uint64_t id = fields.little_endian(4);
        if (id == the_last_one && last_prepared_) return last_prepared_;
        const auto found = statements_.find(id);
        if (found != statements_.end()) return found->second;
        return std::make_shared<Statement>(Statement{"(an unknown statement)"});
    }

    void read_execute(Fields& fields) {
        constexpr std::uint64_t has_count = 0x08;
        const std::shared_ptr<Statement> statement = statement_in(fields);
        const std::uint64_t flags = fields.little_endian(1);
        fields.bytes(4);  // the number of iterations, always 1
        std::uint64_t count = statement->parameters;
        if (has(mysql_capability::query_attributes) && (count > 0 || (flags & has_count) != 0))
            count = mysql_number(fields);
        std::vector<Wording> values = read_parameters(fields, count, *statement);
        // Query attributes follow the parameters.
        values.resize(std::min(values.size(), statement->parameters));
        statement->long_data.clear();
        draft_.add(session_.words_of(statement->sql, values));
        await(Form::BinaryRows, statement);
    }

    void add_without_values(Fields& fields, const std::string& prefix, Form form) {
        const std::shared_ptr<Statement> statement = statement_in(fields);
        Words words = session_.words_of(statement->sql);
        words.text = prefix + words.text;
        words.text.add_to_hash(fields.rest());
        draft_.add(words);
        await(form, statement);
    }

    std::vector<Wording> read_parameters(Fields& fields, std::uint64_t count,
                                         Statement& statement) const {
        constexpr std::uint64_t is_unsigned = 0x80;
        if (count == 0) return {};
        const std::string_view nulls = fields.bytes((count - 1) / 8 + 1);
        if (fields.little_endian(1) != 0) {
            statement.types.clear();
            while (statement.types.size() < count) {
                const auto code = static_cast<std::uint8_t>(fields.little_endian(1));
                statement.types.push_back({code, (fields.little_endian(1) & is_unsigned) != 0});
                if (has(mysql_capability::query_attributes)) mysql_string(fields);  // its name
            }
        }
        // The types are missing if ExecuteInBulk has sent them.
        std::vector<Wording> values;
        for (std::size_t i = 0; i < count && statement.types.size() == count; ++i)
            values.push_back(statement.long_data.contains(i) ? statement.long_data[i]
                             : has_bit(nulls, i)
                                 ? "null"
                                 : mysql_binary_value(fields, statement.types[i], secrets_));
        return values;
    }

    /// Returns true if the packet completes a reply.
    bool read_reply(std::string_view packet) {
        auto& [reply, statement] = awaited_.front();
        if (!reply.read(packet, statement->columns, results_)) return false;
        if (reply.statement_id() != 0) statements_[reply.statement_id()] = statement;
        if (reply.demands_file()) phase_ = Phase::File;
        if (reply.demands_login()) phase_ = Phase::Login;
        is_logged_in_ = !reply.demands_login();
        awaited_.pop_front();
        return true;
    }

    const Secrets& secrets_;
    std::string sent_;
    std::string received_;
    Phase phase_ = Phase::Greeting;
    std::uint64_t capabilities_ = 0;  ///< of the server; after the handshake, of both sides
    bool is_logged_in_ = false;

    Draft draft_;
    SqlSession session_{Dialect::Mysql};
    std::map<std::uint64_t, std::shared_ptr<Statement>> statements_;
    std::shared_ptr<Statement> last_prepared_;
    std::deque<Awaited> awaited_;
    SqlResults results_;
};

}  // namespace

std::unique_ptr<Wire> mysql_wire(std::string_view first, Secrets& secrets) {
    // A short packet with the number 0, version 10 of the protocol, and then the server's version.
    constexpr std::string_view after_size("\0\0\0\n", 4);
    if (first.size() < 6 || first.substr(1, 4) != after_size || first[5] < '1' || first[5] > '9')
        return nullptr;
    return std::make_unique<MysqlWire>(secrets);
}

}  // namespace lockstep::real
