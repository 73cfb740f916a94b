#include "extras/real/wire/mysql_values.hpp"
#include "extras/real/wire/sql.hpp"
#include "tests/extras/verify/conversation.hpp"

#include <cstdint>

namespace lockstep::real::verify::test {
namespace {

using namespace std::string_literals;

constexpr std::uint64_t is_mysql = 1;
constexpr std::uint64_t basic_capabilities = 1 << 9;
constexpr std::uint64_t deprecates_eof = 1 << 24;
constexpr std::uint64_t has_query_attributes = 1 << 27;
constexpr std::uint64_t caches_metadata = std::uint64_t{1} << 36;

/// The decoder does not look at the numbers of packets.
std::string packets(const Texts& payloads) {
    std::string bytes;
    for (const std::string& payload : payloads)
        bytes += little_endian(payload.size(), 3) + '\0' + payload;
    return bytes;
}

std::string sized(const std::string& text) {
    return static_cast<char>(text.size()) + text;
}

std::string my_ok(char rows = 0, char status = 2) {
    return "\0"s + rows + '\0' + status + "\0\0\0"s;
}
std::string my_eof(char status = 2) {
    return "\xfe\0\0"s + status + '\0';
}
std::string my_column(const std::string& name, char type) {
    return sized("def") + "\0\0\0"s + sized(name) + sized(name) + "\x0c\0\0\0\0\0\0"s + type +
           "\0\0\0\0\0"s;
}
std::string my_prepared(char columns, char parameters) {
    return "\0\7\0\0\0"s + columns + '\0' + parameters + "\0\0\0\0"s;
}

std::vector<Turn> my_login(std::uint64_t capabilities) {
    const std::string greeting = "\n"s + "11.4.2\0"s + std::string(13, 'x') +
                                 little_endian(capabilities, 2) + "\x2d\2\0"s +
                                 little_endian(capabilities >> 16, 2) + std::string(7, '\0') +
                                 little_endian(capabilities >> 32, 4);
    const std::string handshake = little_endian(capabilities, 4) + std::string(24, '\0') +
                                  little_endian(capabilities >> 32, 4) + "root\0"s;
    return {server(packets({greeting})), client(packets({handshake})),
            server(packets({"\xfe"s + "caching_sha2_password\0"s})), client(packets({"walrus"})),
            server(packets({"\1\3", my_ok()}))};
}

/// Logs in, plays the turns, and leaves the login out of the result.
Decoded mysql_session(std::uint64_t capabilities, const std::vector<Turn>& turns) {
    std::vector<Turn> all = my_login(capabilities | basic_capabilities);
    all.append_range(turns);
    return without_login(decoded_in_any_pieces(mysql_wire, all), 2);
}

}  // namespace

TEST_CASE("wire: MySQL's statements are shown with their results") {
    const Decoded all = mysql_session(
        0, {client(packets({"\3select name, password, n from t"})),
            server(packets({"\3", my_column("name", 15), my_column("password", 15),
                            my_column("n", 3), my_eof(), sized("") + sized("walrus") + "\xfb",
                            sized("bo") + sized("x") + sized("1"), my_eof()})),
            client(packets({"\3update t set n = 4; select 1 from t where 0"})),
            server(packets({"\xff\xff\xff\1\1\1\0\0\0\0"s, my_ok(2, 10), "\1", my_column("1", 3),
                            my_eof(), my_eof()})),
            client(packets({"\3oops"})), server(packets({"\xff\x28\4#42000bad syntax"})),
            server(packets({"\xff\x28\4#HY000idle for too long"})), client(packets({"\1"}))});
    CHECK(all.texts() == Texts{"select name, password, n from t",
                               "update t set n = 4; select 1 from t where 0", "oops",
                               "(logs out)"});
    CHECK(all.replies ==
          Texts{"\"\", ***, null (2 rows)", "OK, 2 rows; no rows", "ERROR: bad syntax"});
    CHECK(access_text(all.requests.at(0)) == "reads t");
    CHECK(access_text(all.requests.at(1)) == "changes t");
}

TEST_CASE("wire: a prepared statement of MySQL is shown with its values") {
    const std::string execute = "\x17\7\0\0\0\0\1\0\0\0"s;
    const std::string row = "\0\0"s + little_endian(5, 4) + "\7\xeb\7\1\2\3\4\5";
    const Texts columns{my_column("n", 3), my_column("at", 12)};
    const Decoded all = mysql_session(
        is_mysql | deprecates_eof | has_query_attributes,
        {client(packets({"\x16select n, at from t where a = ? and b = ? and c = '?'"})),
         server(packets(
             {my_prepared(2, 2), my_column("?", 15), my_column("?", 15), columns[0], columns[1]})),
         client(packets(
             {execute + "\2\0\1\x08\0\0\xfd\0\0"s + std::string(8, '\xff') + sized("ada")})),
         server(packets({"\2", columns[0], columns[1], row, "\xfe\0\0\2\0\0\0"s})),
         client(packets({"\x18\7\0\0\0\1\0long"s})), client(packets({execute + "\2\1\0"s})),
         server(packets({my_ok()})), client(packets({"\x19\7\0\0\0"s})),
         client(packets({"\3\1\1\0\1\xfd\0"s + sized("trace") + sized("7") + "commit"})),
         server(packets({my_ok()}))});
    const std::string sql = "select n, at from t where a = ? and b = ? and c = '?'";
    CHECK(all.texts() == Texts{"(prepares)", sql + " [-1, ada]", "(sends a long value)",
                               sql + " [null, (a long value)]", "(closes a statement)", "commit"});
    CHECK(all.replies == Texts{"", "5, 2027-01-02 03:04:05", "OK", "OK"});
    CHECK(all.requests.at(0).is_routine);
}

TEST_CASE("wire: MariaDB may execute before it has prepared, and leave out known columns") {
    const std::string row = "\0\0"s + little_endian(5, 4);
    const Decoded all = mysql_session(
        caches_metadata,
        {client(packets(
             {"\x16select n from t where a = ?", "\x17\xff\xff\xff\xff\0\1\0\0\0\0\1\1\0\x09"s})),
         server(packets({my_prepared(1, 1), my_column("?", 15), my_eof(), my_column("n", 3),
                         my_eof(), "\1\0"s, my_eof(), row, my_eof()})),
         client(packets({"\x17\7\0\0\0\1\1\0\0\0\0\0\x08"s})),
         server(packets({"\1\0"s, my_eof(0x42)})), client(packets({"\x1c\7\0\0\0\1\0\0\0"s})),
         server(packets({row, my_eof(0x42)}))});
    CHECK(all.texts().at(0) == "(prepares); select n from t where a = ? [9]");
    CHECK(all.replies == Texts{"", "5", "a cursor", "5"});
}

TEST_CASE("wire: the file of LOAD DATA is one request") {
    const Decoded all =
        mysql_session(0, {client(packets({"\3load data local infile 'f' into table t"})),
                          server(packets({"\xfb/f"})), client(packets({"\3one\n"})),
                          client(packets({"\1two\n", ""})), server(packets({my_ok(2)}))});
    CHECK(all.requests.size() == 2);
    CHECK(all.replies == Texts{"", "OK, 2 rows"});
}

TEST_CASE("wire: MySQL with TLS or compression is unreadable") {
    std::vector<Turn> turns = my_login(basic_capabilities | GENERATE(1 << 5, 1 << 11));
    turns.push_back(client(packets({"\3select 1"})));
    CHECK_THROWS_AS(decoded(mysql_wire, turns.front().bytes, turns), Unreadable);
}

TEST_CASE("wire: MySQL's bits, blobs and microseconds are not misread") {
    const Decoded all = mysql_session(
        0, {client(packets({"\3select b from t where id = '\xff\1'"})),
            server(packets({"\1", my_column("b", 16), my_eof(), sized("1"), my_eof()})),
            client(packets({"\x17\7\0\0\0\0\1\0\0\0"s})),
            server(packets({"\1", my_column("at", 12), my_eof(),
                            "\0\0\x0b\xeb\7\1\2\3\4\5"s + little_endian(2'500, 4), my_eof()}))});
    CHECK(all.texts().at(0) == "select b from t where id = '<2 bytes: ff 01>'");
    CHECK(all.replies == Texts{"<1 byte: 31>", "2027-01-02 03:04:05.0025"});
}

TEST_CASE("wire: MySQL's binary strings show their own bytes") {
    const auto statement = [](const std::string& sql) {
        return SqlSession(Dialect::Mysql).words_of(sql).text.shown;
    };
    CHECK(statement("do '\\0\xff''\\\\'") == "do '<4 bytes: 00 ff 27 5c>'");
    CHECK(statement("do _binary '\nA'") == "do _binary '<2 bytes: 0a 41>'");
    CHECK(statement("do" + std::string(40'000, ' ') + "'a'") == "do 'a'");
    const auto blob = [](std::uint16_t charset) {
        Fields fields("\2\nA");
        return mysql_text_value(fields, {252, false, charset}, Secrets()).shown;
    };
    CHECK(blob(0) == "<2 bytes: 0a 41>");
    CHECK(blob(63) == "<2 bytes: 0a 41>");
    CHECK(blob(45) == R"("\nA")");
}

}  // namespace lockstep::real::verify::test
