#include "extras/real/wire/secrets.hpp"

#include "extras/real/wire/wire.hpp"
#include "extras/real/wire/wording.hpp"
#include "tests/support/catch.hpp"

#include <cstdlib>
#include <map>
#include <string>

namespace lockstep::real::verify {

TEST_CASE("wire: secrets are hidden in URLs, settings and commands") {
    const Secrets secrets;
    CHECK(secrets.hidden("postgres://app:p@ss@db/x") == "postgres://app:***@db/x");
    CHECK(secrets.hidden("http://shop:80/users/a@b.org") == "http://shop:80/users/a@b.org");
    CHECK(secrets.hidden("create role a password 'b c' login") ==
          "create role a password *** login");
    CHECK(secrets.hidden("create user a identified by 'b'") == "create user a identified by ***");
    CHECK(secrets.hidden("password authentication failed") == "password authentication failed");
    CHECK(secrets.hidden("login with password Walrus77") == "login with password ***");
    CHECK(secrets.hidden("?API_KEY=abc&n=1") == "?API_KEY=***&n=1");
    CHECK(secrets.hidden_in_command("redis-cli -n 2 -a sesame ping") ==
          "redis-cli -n 2 -a *** ping");
    CHECK(secrets.hidden_in_command("mysql -u app -psesame; ls -pa") ==
          "mysql -u app -p***; ls -pa");
    CHECK(secrets.hidden_in_command("./job --password abc --token=7") ==
          "./job --password *** --token=7");
    CHECK(secrets.hidden_in_command("select password from users") == "select password from users");
}

TEST_CASE("wire: secrets are hidden inside of serialized values") {
    const Secrets secrets;
    CHECK(secrets.hidden(R"({"password": "a\"b", "n": 1})") == R"({"password": ***, "n": 1})");
    CHECK(secrets.hidden(R"("{\"password\":\"a, \\\"b\",\"n\":1}")") ==
          R"("{\"password\":***,\"n\":1}")");
    CHECK(secrets.hidden(R"(s:8:"password";s:6:"walrus";i:1)") == R"(s:8:"password";s:6:***;i:1)");
}

TEST_CASE("wire: a printed Authorization header is hidden") {
    const Secrets secrets;
    CHECK(secrets.hidden("> Authorization: Bearer abc.def") == "> Authorization: Bearer ***");
    CHECK(secrets.hidden("{'authorization': 'Basic eA==', 'n': 1}") ==
          "{'authorization': 'Basic ***', 'n': 1}");
    CHECK(secrets.hidden("Proxy-Authorization: sesame") == "Proxy-Authorization: ***");
    CHECK(secrets.hidden("sending Bearer eyJhbGciOiJIUzI1NiJ9.e30") == "sending Bearer ***");
    CHECK(secrets.hidden("authorization failed: no bearer token") ==
          "authorization failed: no bearer token");
}

TEST_CASE("wire: a short or common password mangles no ordinary word") {
    ::setenv("ONE_PASSWORD", "test", 1);
    ::setenv("TWO_PASSWORD", "redis", 1);
    ::setenv("THREE_PASSWORD_2", "late", 1);
    Secrets secrets;
    for (const char* name : {"ONE_PASSWORD", "TWO_PASSWORD", "THREE_PASSWORD_2"}) ::unsetenv(name);
    CHECK(secrets.hidden("redis: set latest 1") == "redis: set latest 1");
    CHECK(secrets.hidden("it is late") == "it is ***");
    CHECK(secrets.hidden("redis://app:redis@db password=test") ==
          "redis://app:***@db password=***");
    secrets.add("Walrus77");
    secrets.add("Walrus77-and-more");
    CHECK(secrets.hidden("xWalrus77y Walrus77-and-more") == "x***y ***");
}

namespace {

/// Returns what a process with these variables hides.
Secrets secrets_with(const std::map<std::string, std::string>& variables,
                     std::string_view commands = {}) {
    for (const auto& [name, value] : variables) ::setenv(name.c_str(), value.c_str(), 1);
    Secrets secrets(commands);
    for (const auto& [name, value] : variables) ::unsetenv(name.c_str());
    return secrets;
}

}  // namespace

TEST_CASE("wire: a variable of 12 or more characters shows as its name") {
    const Secrets secrets = secrets_with({{"TWELVE", "walrus-12345"},
                                          {"ELEVEN", "narwhal-123"},
                                          {"ACCENTS", "ééééééééééé"},
                                          {"HOOK_PATH", "/hooks/T0/B0/abc"},
                                          {"PYTHONPATH", "/opt/shop/library"},
                                          {"MAIL_PASSWORD", "manatee-123456"}});
    CHECK(secrets.hidden("xwalrus-12345walrus-12345y") == "x$TWELVE$TWELVEy");
    CHECK(secrets.hidden("POST /hooks/T0/B0/abc") == "POST $HOOK_PATH");
    for (const char* plain : {"narwhal-123", "ééééééééééé", "/opt/shop/library", "walrus-1234"})
        CHECK(secrets.hidden(plain) == plain);
    CHECK(secrets.hidden("manatee-123456 password=walrus-12345") == "*** password=***");
    CHECK(secrets.gist_of_command("SET k walrus-12345") == "SET k walrus-12345");
    CHECK(value_wording("walrus-12345", secrets).gist == "walrus-12345");
}

TEST_CASE("wire: no part of values that overlap stays visible") {
    const Secrets secrets = secrets_with({{"HOST", "db.example.com"},
                                          {"DSN", "db://app:sesame@db.example.com/walrus"},
                                          {"TAIL", "example.com/narwhal"},
                                          {"BIG_SECRET", "a-db.example.com-z"}});
    CHECK(secrets.hidden("db://app:sesame@db.example.com/walrus db.example.com") == "$DSN $HOST");
    CHECK(secrets.hidden("db.example.com/narwhal") == "$HOST$TAIL");
    CHECK(secrets.hidden("a-db.example.com-z") == "***");
    CHECK(public_text(value_wording("db://app:sesame@db.example.com/walrus", secrets), secrets) ==
          "$DSN");
}

TEST_CASE("wire: a variable neither adds a password to a request, nor takes one away") {
    const Secrets secrets =
        secrets_with({{"FIELD", "database_password"}, {"SECRET_URL", "https://example.com/a"}});
    const auto set = [&](const char* key, const char* value) {
        return secrets.hidden_in_command(public_text(
            "SET " + value_wording(key, secrets) + " " + value_wording(value, secrets), secrets));
    };
    CHECK(set("database_password", "sesame") == "SET $FIELD ***");
    CHECK(set("https://example.com/a", "7") == "SET $SECRET_URL 7");
}

TEST_CASE("wire: a variable is found however it is quoted or escaped") {
    const Secrets secrets = secrets_with({{"KEY", "wal'ru\"s\\né/a&b c\nend"}});
    for (const char* spelling : {
             "wal'ru\"s\\né/a&b c\nend",
             R"(wal'ru"s\né/a&b c end)",                // on one line
             R"(wal'ru\"s\\n\u00E9\/a\u0026b c\nend)",  // JSON
             R"(wal'ru\\\"s\\\\n\\u00e9/a&b c\\nend)",  // JSON inside of JSON
             R"(wal\'ru"s\\n\xc3\xa9/a&b c\nend)",      // Python's bytes
             R"(wal''ru"s\né/a&b c end)",               // SQL
             R"(wal'\''ru"s\né/a&b c end)",             // the shell
             "wal%27ru%22s%5Cn%C3%A9%2Fa%26b+c%0Aend",  // a form
             R"(wal'ru"s\x5cn\xc3\xa9/a&b c\x0aend)",   // the sandbox's trace
         })
        CHECK(secrets.hidden("<" + std::string(spelling) + ">") == "<$KEY>");
    CHECK(secrets_with({{"KEY", "ab12-walrus-34"}}).hidden("5%ab12-walrus-34") == "5%$KEY");
}

TEST_CASE("wire: a prefix alone makes no variable plain") {
    const Secrets secrets = secrets_with({{"XDG_API_TOKEN", "walrus77"},
                                          {"XDG_SESSION_COOKIE", "narwhal-12345"},
                                          {"XDG_DATA_HOME", "/opt/shop/share"},
                                          {"BASH_FUNC_PASSWORD", "() { manatee"},
                                          {"BASH_FUNC_KEY", "dugong-123456"},
                                          {"BASH_FUNC_job%%", "() {  ./send-all-mails\n}"}},
                                         "XDG_MAIL_TOKEN=sesame XDG_KEY=beluga-123456 ./job");
    CHECK(secrets.hidden("walrus77, () { manatee, sesame") == "***, ***, ***");
    CHECK(secrets.gist_of_command("SET x walrus77") == "SET x ***");
    CHECK(secrets.hidden("narwhal-12345 dugong-123456 beluga-123456") ==
          "$XDG_SESSION_COOKIE $BASH_FUNC_KEY $XDG_KEY");
    for (const char* plain : {"/opt/shop/share", "() { ./send-all-mails }"})
        CHECK(secrets.hidden(plain) == plain);
}

TEST_CASE("wire: the long parts of a URL in a variable are hidden") {
    const Secrets secrets =
        secrets_with({{"HOOK", "http://localhost/services/T0/walrus/?v=2&sig=narwhal-12345#top"},
                      {"SHORT", "https://localhost/a?key=seals"},
                      {"DSN", "https://manatee-12345@localhost/1"},
                      {"DB", "postgres://app:dugong-123456@db/shop_production?sslmode=disable"},
                      {"MAIL_SECRET", "https://localhost/send/beluga"}});
    CHECK(secrets.hidden("GET /services/T0/walrus/?v=2&sig=narwhal-12345") == "GET <from $HOOK>");
    CHECK(secrets.hidden("GET /services/T0/walrus/7?sig=narwhal-12345&v=2") ==
          "GET <from $HOOK>/7?sig=<from $HOOK>&v=2");
    CHECK(secrets.hidden("GET /a?key=seals") == "GET <from $SHORT>");
    CHECK(secrets.hidden("key=manatee-12345 dugong-123456") == "key=<from $DSN> <from $DB>");
    CHECK(secrets.hidden("POST /send/beluga") == "POST ***");
    CHECK(secrets.hidden("https://manatee-12345@localhost/1") == "$DSN");
    for (const char* plain : {"postgres://app@localhost/shop_production?sslmode=disable", "GET /1"})
        CHECK(secrets.hidden(plain) == plain);
    CHECK(secrets.gist_of_command("GET /services/T0/walrus") == "GET /services/T0/walrus");
}

TEST_CASE("wire: a variable is found as PostgreSQL prints a bytea or a name") {
    const Secrets secrets = secrets_with({{"KEY", "Walrus_12345"},
                                          {"LONG", "Narwhal" + std::string(70, 'Z')},
                                          {"DB_PASSWORD", "Orca77"}});
    CHECK(secrets.hidden(R"('\x0157616c7275735f3132333435')") == R"('\x01<from $KEY>')");
    CHECK(secrets.hidden(R"(\x4f7263613737)") == R"(\x***)");
    CHECK(secrets.hidden("no table t_walrus_12345") == "no table t_<from $KEY>");
    CHECK(secrets.hidden("no table narwhal" + std::string(56, 'z')) == "no table <from $LONG>");
    CHECK(secrets.hidden("Walrus_12345") == "$KEY");
}

TEST_CASE("wire: each line of a variable is hidden") {
    const Secrets secrets = secrets_with({{"KEY", "first\r\n  a-long-second-line\nthird\nlast"}});
    CHECK(secrets.hidden("key: first") == "key: $KEY");
    CHECK(secrets.hidden("a a-long-second-line b") == "a $KEY b");
    CHECK(secrets.hidden("third") == "$KEY");
    CHECK(secrets.hidden("last, sent") == "$KEY, sent");
    CHECK(secrets.hidden("the first and the last job") == "the first and the last job");
}

TEST_CASE("wire: a text that is cut shows no start of a variable") {
    const std::string value = "walrus" + std::string(30'000, 'z');
    const Secrets secrets = secrets_with({{"KEY", value}});
    CHECK(secrets.hidden(("key " + value).substr(0, 2'000)) == "key $KEY");
    CHECK(secrets.hidden(shortened("key " + value, 2'000)) == "key $KEY...");
    CHECK(public_text(value_wording(value, secrets), secrets).starts_with("$KEY... <over"));
    CHECK(secrets.hidden_in_start("key walr") == "key $KEY");
}

TEST_CASE("wire: a variable that a command sets is hidden like an inherited one") {
    const std::string command =
        R"(key=walrus-123456 A='two long words' ./job if=/var/lib/jobs.db -e B=narwhal\ 1234 )"
        R"(URL=$REDIS_URL/jobs N=3; API_TOKEN=sesame sh -c 'c=manatee-12345 ./job')";
    const Secrets secrets(command);
    CHECK(secrets.hidden_in_command(command) ==
          "key=$key A=$A ./job if=/var/lib/jobs.db -e B=$B URL=$REDIS_URL/jobs N=3; "
          "API_TOKEN=*** sh -c 'c=$c ./job'");
    CHECK(secrets.hidden("two long words, narwhal 1234") == "$A, $B");
    CHECK(secrets.gist_of_value("sesame") == "sesame");
}

// These 20 MB take a slow rule, such as one with std::regex, over a minute.
TEST_CASE("wire: secrets are hidden in each line of a big log") {
    const Secrets secrets;
    std::string line;
    while (line.size() < 3'000) line += "GET http://shop/api/access?auth=1 ";
    std::size_t changed = 0;
    for (int i = 0; i < 7'000; ++i) changed += secrets.hidden(line) == line ? 0 : 1;
    CHECK(changed == 0);
    const std::string cut =
        secrets.hidden(std::string(63'980, '.') + "db://a:" + std::string(50, 'x') + "@" +
                       std::string(100'000, '.'));
    CHECK(!cut.contains('x'));
}

TEST_CASE("wire: a known secret is hidden in each spelling") {
    Secrets secrets;
    secrets.add("first/line\n  secönd\n");
    secrets.add("walrus");
    const Wording value = value_wording("first/line\n  secönd\n", secrets);
    CHECK(value.shown == "***");
    CHECK(value.gist == "first/line secönd");
    CHECK(value_wording(R"(["first/line\n  secönd\n"])", secrets).shown == R"(["***"])");
    CHECK(secrets.hidden("first\\/line\\n  sec\\u00f6nd\\n") == "***");
    CHECK(secrets.hidden(bytes_text("\1walrus")) == "<7 bytes: 01 ***>");
}

TEST_CASE("wire: tokens, keys and groups of secrets are hidden") {
    const Secrets secrets;
    CHECK(secrets.hidden("a eyJhbGc.e30.x-_y eyJhbGc") == "a *** eyJhbGc");
    CHECK(secrets.hidden("a -----BEGIN EC PRIVATE KEY----- b -----END EC PRIVATE KEY----- c") ==
          "a *** c");
    CHECK(secrets.hidden("-----BEGIN PRIVATE KEY----- cut") == "***");
    CHECK(secrets.hidden("-----BEGIN PUBLIC KEY----- b").ends_with(" b"));
    CHECK(secrets.hidden(R"({"secrets": {"a": ["}", 1], "b": 2}, "api_keys":["c", "d"]})") ==
          R"({"secrets": ***, "api_keys":***})");
    CHECK(secrets.hidden(R"(\"secrets\":[\"]\", 1], 2)") == R"(\"secrets\":***, 2)");
    CHECK(secrets.hidden("access_key=a id_token=b sessionToken=c invalid_token=d") ==
          "access_key=*** id_token=*** sessionToken=*** invalid_token=d");
    for (const std::string value :
         {"_binary 'a b'", "_binary'a b'", "E'a b'", "x'61 62'", "'a''b'", "{noop}a"})
        CHECK(secrets.hidden("password=" + value + ", n=1") == "password=***, n=1");
    CHECK(secrets.hidden(R"(password='a\', old_password='xyz', n=1)") == "password=***, n=1");
}

TEST_CASE("wire: a gist keeps what stored repros rely on") {
    CHECK(value_wording("eyJa.b.c id_token=d secrets=[e, f]", Secrets()).gist ==
          "eyJa.b.c id_token=d secrets=***, f]");
}

}  // namespace lockstep::real::verify
