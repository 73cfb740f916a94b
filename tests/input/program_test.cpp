#include "tests/cli/program.hpp"

#include "scenarios/format/scenario_toml.hpp"
#include "tests/input/forms.hpp"
#include "tests/support/catch.hpp"

namespace lockstep::test::file_forms {

TEST_CASE("input: files as people have them give the right verdict") {
    struct Case {
        const char* arguments;
        int code;
        const char* says;
    };
    const std::vector<Case> cases{
        {"check jepsen-nemesis.edn", 1, "violated  LOCK-1"},
        {"check jepsen-time-order.edn", 1, "violated  LOCK-1"},
        {"check jepsen-two-keys.edn", 0, "on 2 locks"},
        {"check time-in-ms.jsonl --ttl 10s", 4, "look like milliseconds"},
        {"check time-in-ms.jsonl --ttl 10s --time-unit ms", 0, "LOCK-1"},
        {"check time-in-ms.jsonl --ttl 10s --time-unit ns", 1, "violated  LOCK-1"},
        {"check time-in-ms.jsonl --time-unit s", 2, "is --time-unit right?"},
        {"check time-in-ms.jsonl --time-unit 5ms", 2, "expected ns, us, ms or s"},
        {"check ttl-in-ms.jsonl", 4, "--ttl-unit ms"},
        {"check ttl-in-ms.jsonl --ttl-unit ms", 1, "violated  LOCK-1"},
        {"check history-array.json", 1, "violated  LOCK-1"},
        {"check history-killed.jsonl", 1, "the last line is cut off"},
        {"run scenario-empty.toml", 2, "the file is empty"},
        {"run scenario-bare-time.toml", 2, "put it in quotes: ttl = \"10s\""},
        {"run scenario-curly.toml", 2, "curly quotes"}};
    for (const Case& one : cases) {
        const auto answer = program::shell(fmt::format(
            "cd '{}/input/files' && '{}' {}", places::test_dir, places::program, one.arguments));
        INFO(one.arguments << "\n" << answer.out);
        CHECK(answer.code == one.code);
        CHECK(program::says(answer, one.says));
    }
}

TEST_CASE("input: a scenario is the same in every form of file") {
    const program::Folder folder;
    const auto clean = scenario::parse_scenario("# A story.\n[lease]\nttl = \"12s\"\n", "s.toml");
    for (std::uint64_t seed = 0; seed < 40; ++seed) {
        Prng random(seed);
        const auto read = scenario::load_scenario(
            folder.write("s.toml", stored({"# A story.", "[lease]", "ttl = \"12s\""}, random)));
        INFO(seed);
        CHECK((read.has_value() && read.value() == clean.value()));
    }
}

TEST_CASE("input: a typing mistake in TOML is named with its repair") {
    const std::vector<std::pair<std::string, const char*>> cases{
        {"ttl = 1.5 s # “why”", "ttl = \"1.5 s\""},
        {"drift = 1%", "drift = \"1%\""},
        {"ttl = 1s..5s", "ttl = \"1s..5s\""},
        {"service = redis", "service = \"redis\""},
        {"service = none", "service = \"none\""},
        {"kinds = [crash, pause]", "\"crash\""},
        {"when = { after = 5s }", "\"5s\""},
        {R"(kinds = "a", "b")", "in brackets"},
        {R"(kinds = ["a" "b"])", "comma is missing"},
        {"ttl = \"10s”", "curly quotes"},
        {"ttl = ‘10s’", "curly quotes"},
        {"ttl = `10s`", "backticks"},
        {"ttl =\u00a0\"10s\"", "no-break"},
        {"\u200bttl = \"10s\"", "invisible"},
        {"ttl = \"10s", "no partner"},
        {"ttl = \"10\"s", "outside the quotes"},
        {"ttl = \"10s\";", "remove it"},
        {"ttl: 10s", "write ttl = \"10s\""},
        {"ttl =", "has no value"},
        {"renew every = \"1s\"", "space in the key"},
        {"strict = True", "strict = true"},
        {"share = 0,5", "decimal point"},
        {"share = .5", "share = 0.5"},
        {"servers = 03", "servers = 3"},
        {R"(out = "C:\data")", "backslash"},
        {"// note", "begins with #"},
        {"[cluster", "brackets do not match"},
        {"a = [" + std::string(5'000, ','), "too many keys and list items"},
        {"```", "Markdown"}};
    for (const auto& [line, repair] : cases) {
        const auto read = scenario::parse_scenario("[lease]\n" + line + "\nz = 1\n", "s.toml");
        INFO(line << ": " << read.error().message);
        CHECK(read.error().line == 2);
        CHECK(read.error().message.contains(repair));
    }
}

}  // namespace lockstep::test::file_forms
