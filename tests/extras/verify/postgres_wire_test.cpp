#include "extras/real/wire/postgres_values.hpp"
#include "extras/real/wire/sql.hpp"
#include "tests/extras/verify/conversation.hpp"

namespace lockstep::real::verify::test {
namespace {

using namespace std::string_literals;

/// A message that is shorter than 252 bytes.
std::string framed(char type, const std::string& body = "") {
    return type + "\0\0\0"s + static_cast<char>(body.size() + 4) + body;
}

std::string pg_values(const Texts& values) {
    std::string bytes = "\0"s + static_cast<char>(values.size());
    for (const std::string& value : values)
        bytes += "\0\0\0"s + static_cast<char>(value.size()) + value;
    return bytes;
}

std::string pg_columns(const Texts& names) {
    std::string bytes = "\0"s + static_cast<char>(names.size());
    for (const std::string& name : names) bytes += name + std::string(19, '\0');
    return framed('T', bytes);
}

std::string pg_parse(const std::string& sql) {
    return framed('P', "s\0"s + sql + "\0\0\0"s);
}
std::string pg_bind(const Texts& values) {
    return framed('B', "\0s\0\0\0"s + pg_values(values) + "\0\0"s);
}
std::string pg_execute() {
    return framed('E', "\0\0\0\0\0"s);
}
std::string pg_ready() {
    return framed('Z', "I");
}

/// Logs in, plays the turns, and leaves the login out of the result.
Decoded postgres_session(std::vector<Turn> turns) {
    turns.insert(turns.begin(),
                 {client("\0\0\0\x08\x04\xd2\x16\x2f"s), server("N"),
                  client("\0\0\0\x09\0\3\0\0\0"s), server(framed('R', "\0\0\0\3"s)),
                  client(framed('p', "walrus\0"s)), server(framed('R', "\0\0\0\0"s) + pg_ready())});
    return without_login(decoded_in_any_pieces(postgres_wire, turns), 3);
}

std::string sql_access_text(const std::string& sql, Dialect dialect = Dialect::Postgres) {
    return access_text(SqlSession(dialect).words_of(sql));
}

}  // namespace

TEST_CASE("wire: a prepared statement of PostgreSQL is shown with its values") {
    const Decoded all = postgres_session(
        {client(pg_parse("select\n  $1, $2 from t") + framed('S')),
         server(framed('1') + pg_ready()),
         client(pg_bind({"ada", "256"}) + pg_execute() + framed('S')),
         server(framed('2') + framed('N', "SNOTICE\0Mhi\0\0"s) +
                framed('E', "SERROR\0Mno luck\0\0"s) + pg_ready()),
         server(framed('A', "\0\0\0\1jobs\0\0"s)), client(framed('Q', "select n from t\0"s)),
         server(pg_columns({"n"}) + framed('D', pg_values({"5"})) + framed('D', pg_values({"6"})) +
                framed('C', "SELECT 2\0"s) + pg_ready())});
    CHECK(all.texts() == Texts{"(prepares)", "select $1, $2 from t [ada, 256]", "select n from t"});
    CHECK(all.replies == Texts{"", "ERROR: no luck", "5 (2 rows)"});
    CHECK(all.requests.at(0).is_routine);
    CHECK(access_text(all.requests.at(1)) == "reads t");
    CHECK_THROWS_AS(decoded(postgres_wire, "\0\0\0\x09\0\3\0\0\0"s,
                            {client("\0\0\0\x09\0\3\0\0\0"s + framed('B', "\0s"s))}),
                    Unreadable);
}

TEST_CASE("wire: Sync, Execute and FunctionCall of PostgreSQL touch data") {
    const Decoded all = postgres_session(
        {client(pg_parse("delete from t") + pg_bind({}) + framed('H')),
         server(framed('1') + framed('2')), client(pg_execute() + framed('H')),
         server(framed('C', "DELETE 1\0"s)), client(framed('S')), server(pg_ready()),
         client(framed('F', "\0\0\3\xbb\0\0"s + pg_values({"x"}) + "\0\0"s)),
         server(framed('V', "\0\0\0\4\0\0\0\1"s) + pg_ready())});
    CHECK(all.texts() == Texts{"delete from t", "(executes) delete from t", "(commits)",
                               "(calls function 955) [x]"});
    CHECK(all.replies == Texts{"", "DELETE 1", "", "<4 bytes: 00 00 00 01>"});
    for (const Wire::Words& words : all.requests) CHECK((!words.is_routine && !words.only_reads));
    CHECK(all.requests.at(2).names == Texts{"t"});
}

TEST_CASE("wire: the replies of PostgreSQL stay in step after errors and COPY") {
    const Decoded all = postgres_session(
        {client(pg_parse("oops") + pg_bind({}) + pg_execute() + framed('H')),
         server(framed('E', "SERROR\0Msyntax\0\0"s)), client(framed('S')), server(pg_ready()),
         client(pg_parse("copy t from stdin") + pg_bind({}) + pg_execute() + framed('S')),
         server(framed('1') + framed('2') + framed('G', "\0\0\0"s)),
         client(framed('d', "1\n") + framed('d', "2\n") + framed('c')), client(framed('S')),
         server(framed('C', "COPY 2\0"s) + pg_ready()), client(framed('Q', "select 1\0"s)),
         server(framed('E', "SFATAL\0Mshutting down\0\0"s))});
    CHECK(all.replies == Texts{"ERROR: syntax", "", "COPY 2", "", "ERROR: shutting down"});
}

TEST_CASE("wire: PostgreSQL shows no password that a client reads") {
    const std::string row = framed('D', pg_values({"ada", "walrus"})) + framed('C', "SELECT 1\0"s);
    const Decoded all = postgres_session(
        {client(pg_parse("select * from users") + framed('D', "Ss\0"s) + framed('S')),
         server(framed('1') + pg_columns({"name", "password"}) + pg_ready()),
         client(pg_bind({}) + pg_execute() + framed('S')), server(framed('2') + row + pg_ready()),
         client(framed('Q', "select * from pets\0"s)),
         server(pg_columns({"name", "kind"}) + row + pg_ready())});
    CHECK(all.replies == Texts{"", "ada, ***", "ada, walrus"});
}

TEST_CASE("wire: an inserted password is hidden") {
    const std::string insert = R"(insert into t (a, "password", b) values )";
    CHECK(SqlSession(Dialect::Postgres)
              .words_of(insert + "(f(1, 'a'), 'x y', 'b'), (2, md5('z'), ' '); select f(1, 'c')")
              .text.shown ==
          insert + "(f(1, 'a'), ***, 'b'), (2, md5(***), ' '); select f(1, 'c')");
}

TEST_CASE("wire: a statement names its tables, and whether it only reads") {
    CHECK(sql_access_text("SELECT count(*) FROM public.\"Jobs\" j, b JOIN c ON x") ==
          "reads jobs, b, c");
    CHECK(sql_access_text("/* update x */ select 'delete from y', $a$ into z $a$ from t") ==
          "reads t");
    CHECK(sql_access_text("select extract(epoch from now()) from t") == "reads t");
    CHECK(sql_access_text("select * from t for update of t skip locked") == "changes t");
    CHECK(sql_access_text("select * from t for key share") == "changes t");
    CHECK(sql_access_text("select pg_advisory_lock(1)") == "changes ");
    CHECK(sql_access_text("select * from take_job()") == "changes ");
    CHECK(sql_access_text("with a as (delete from t returning *) select 1") == "changes t");
    CHECK(sql_access_text("insert into t (n) values (1) on conflict do update set n = 2") ==
          "changes t");
    CHECK(sql_access_text("select 1 from a; update only b set n = 1") == "changes a, b");
    CHECK(sql_access_text("create table if not exists t (n int)") == "changes t");
    CHECK(sql_access_text("create unique index i on t (n)") == "changes t");
    CHECK(sql_access_text("truncate a, b") == "changes a, b");
    CHECK(sql_access_text("call transfer()") == "changes ");
    CHECK(sql_access_text("select 'it\\'s from x' from `app`.`t` # from y", Dialect::Mysql) ==
          "reads t");
    CHECK(sql_access_text("insert t set n = 1 on duplicate key update n = 2", Dialect::Mysql) ==
          "changes t");
    CHECK(sql_access_text("select get_lock('job', 0)", Dialect::Mysql) == "changes ");

    SqlSession session(Dialect::Postgres);
    CHECK(access_text(session.words_of("BEGIN")) == "reads ");
    session.words_of("update t set n = 1");
    CHECK(access_text(session.words_of("COMMIT")) == "changes t");
    CHECK(access_text(session.words_of("COMMIT")) == "reads ");
}

TEST_CASE("wire: a text of PostgreSQL has quotes if it would read like another value") {
    constexpr std::uint32_t text_type = 25;
    for (const bool is_binary : {false, true})
        for (const auto& [bytes, shown] : {std::pair("job", "job"),
                                           {"job\n", R"("job\n")"},
                                           {" job", R"(" job")"},
                                           {"null", R"("null")"},
                                           {"", R"("")"},
                                           {"\t", R"("\t")"}})
            CHECK(postgres_value(bytes, is_binary, text_type, Secrets()).shown == shown);
}

TEST_CASE("wire: a binary value of PostgreSQL is right, or shown as bytes") {
    const auto text = [](std::uint32_t type, const std::string& hex) {
        std::string bytes;
        for (std::size_t at = 0; at < hex.size(); at += 2)
            bytes += static_cast<char>(std::stoi(hex.substr(at, 2), nullptr, 16));
        return postgres_value(bytes, true, type, Secrets()).shown;
    };
    CHECK(text(1700, "0000000000000002") == "0.00");
    CHECK(text(1700, "0003000140000003000109291a7c") == "-12345.678");
    CHECK(text(1700, "0001fffe0000000503e8") == "0.00001");
    CHECK(text(1700, "00010002000000000001") == "100000000");
    CHECK(text(23, "ffffffd8") == "-40");
    CHECK(text(23, "31323334") == "825373492");
    CHECK(text(16, "01") == "true");
    CHECK(text(16, "00") == "false");
    CHECK(text(701, "bff8000000000000") == "-1.5");
    CHECK(text(1082, "0000003b") == "2000-02-29");
    CHECK(text(1184, "ffffffffffffffff") == "1999-12-31 23:59:59.999999+00");
    CHECK(text(1186, "000000000016e3600000000200000000") == "2 days 00:00:01.5");
    CHECK(text(3802, "017b7d") == "{}");
    CHECK(text(1005, "000000010000000100000015000000020000000100000002ffffffffffff") ==
          "{-1,null}");
    CHECK(text(17, "0a41") == "<2 bytes: 0a 41>");
    CHECK(text(1009, "0000000100000001000000190000000200000001000000046e756c6cffffffff") ==
          R"({"null",null})");
    CHECK(text(0, "3132") == "<2 bytes: 31 32>");
    CHECK(text(23, "0001") == "<2 bytes: 00 01>");
    CHECK(text(21, "000100") == "<3 bytes: 00 01 00>");
}

TEST_CASE("wire: each statement of PostgreSQL keeps its own types") {
    const auto prepare = [](const std::string& name) {
        return framed('P', name + "\0select $1\0\0\0"s) + framed('D', "S" + name + '\0');
    };
    const auto described = [](const std::string& type) {
        return framed('1') + framed('t', "\0\1"s + type) +
               framed('T', "\0\1n\0\0\0\0\0\0\0"s + type + std::string(8, '\0'));
    };
    const std::string value = pg_values({"\xbf\xc0\0\0"s});
    const auto execute = [&](const std::string& name) {
        return framed('B', '\0' + name + "\0\0\1\0\1"s + value + "\0\1\0\1"s) + pg_execute();
    };
    const std::string row = framed('2') + framed('D', value) + framed('C', "SELECT 1\0"s);
    const Decoded all = postgres_session(
        {client(prepare("int") + prepare("float") + framed('S')),
         server(described("\0\0\0\x17"s) + described("\0\0\2\xbc"s) + pg_ready()),
         client(execute("int") + execute("float") + framed('P', "int\0select f($1)\0\0\0"s) +
                execute("int") + framed('S')),
         server(row + row + framed('1') + row + pg_ready())});
    CHECK(all.texts().at(1) ==
          "select $1 [-1077936128]; select $1 [-1.5]; select f($1) [<4 bytes: bf c0 00 00>]");
    CHECK(all.replies.at(1) == "-1077936128; -1.5; <4 bytes: bf c0 00 00>");
}

TEST_CASE("wire: hidden parameters, and the end of a long statement, tell requests apart") {
    const auto text = [](const std::string& sql, const std::string& value) {
        return SqlSession(Dialect::Postgres).words_of(sql, {value_wording(value, Secrets())}).text;
    };
    CHECK(text("set secret", "pwd=a").hash != text("set secret", "pwd=b").hash);
    CHECK(text("set id_token", "a").shown == "set id_token [***]");
    CHECK(text("set id_token", "a").gist == "set id_token [a]");
    std::string sql = "select ";
    while (sql.size() < 3 * longest_shown) sql += "'abcdefgh',";
    CHECK(text(sql, "").shown.starts_with(sql.substr(0, longest_shown)));
    CHECK(text(sql + "1", "").hash != text(sql + "2", "").hash);
}

}  // namespace lockstep::real::verify::test
