#include "tests/cli/program.hpp"
#include "tests/input/forms.hpp"
#include "tests/support/catch.hpp"

#include <nlohmann/json.hpp>

namespace lockstep::test::file_forms {
namespace {

const std::string gc_log =
    "[1.0s][info][gc] GC(1) Pause Young 90M->20M 12.0ms\n"
    "[9.0s][info][gc] GC(2) Pause Young 90M->20M 900.0ms\n";

std::string in_utf16(const std::string& ascii) {
    return widened(std::u16string(ascii.begin(), ascii.end()), 2, false);
}

auto typed_in(const program::Folder& folder, const std::string& command) {
    return program::shell(fmt::format("cd '{}' && lockstep() {{ '{}' \"$@\"; }} && {}",
                                      folder.path(), places::program, command));
}

/// Expects a refusal with this cause, and runs the command at its end.
void convert_as_told(const program::Folder& folder, const std::string& command, const char* cause) {
    const auto refusal = typed_in(folder, command);
    INFO(command << "\n" << refusal.out);
    CHECK(refusal.code == 2);
    CHECK(program::says(refusal, cause));
    const std::string before = "use the copy: ";
    const std::size_t at = refusal.out.rfind(before);
    REQUIRE(at != std::string::npos);
    const std::string rest = refusal.out.substr(at + before.size());
    CHECK(typed_in(folder, rest.substr(0, rest.find('\n'))).code == 0);
}

}  // namespace

TEST_CASE("encoding: UTF-16 and UTF-32 are refused with a command that converts them") {
    for (const std::size_t unit : {2, 4})
        for (const bool big_endian : {false, true})
            for (const std::u16string mark : {u"", u"\ufeff"}) {
                const program::Folder folder;
                const std::string bytes = widened(mark + u"пауза\n40 µs\n", unit, big_endian);
                const char* const cause = unit == 2 ? "is in UTF-16" : "is in UTF-32";
                folder.write("my pauses.csv", bytes);
                folder.write("my pauses.utf8.csv", "mine");
                convert_as_told(folder, "lockstep data 'my pauses.csv'", cause);
                CHECK(folder.read("my pauses.utf8.utf8.csv") == "пауза\n40 µs\n");
                CHECK(folder.read("my pauses.utf8.csv") == "mine");
                CHECK(folder.read("my pauses.csv") == bytes);
                folder.write("old.csv.gz", gzipped(bytes));
                convert_as_told(folder, "lockstep data old.csv.gz", cause);
                CHECK(folder.read("old.utf8.csv") == "пауза\n40 µs\n");
            }
}

TEST_CASE("encoding: each reader refuses other encodings") {
    const std::string history = R"({"time":1,"process":"café","op":"acquire","type":"call"})";
    for (const auto& [command, text] : std::vector<std::pair<std::string, std::string>>{
             {"run in.toml", "# café\n[lease]\nttl = \"9s\"\n"},
             {"replay in.toml", "# café\n"},
             {"--config in.toml run calm", "# café\n"},
             {"gate calm --seeds 1 --known in.toml", "# café\n"},
             {"gate calm --seeds 1 --rates in.toml", "# café\n"},
             {"lease --from in.toml", "{\"café\": 1}\n"},
             {"data in.toml", "time,pause_ms,note\n2026-03-01 12:00,9,café\n"},
             {"data in.toml --format csv", "time,pause_ms,note\n2026-03-01 12:00,9,café\n"},
             {"data in.toml --pattern '(?:stop|café) (\\d+ms)'", "stop 1ms\ncafé 9000ms\n"},
             {"check in.toml", history + "\n"},
             {"check in.toml", "{:process \"café\" :type :invoke :f :acquire :time 1}\n"}}) {
        std::string windows = text;
        windows.replace(windows.find("é"), 2, "\xe9");
        std::u16string wide;
        for (const char c : windows) wide += static_cast<unsigned char>(c);
        for (const auto& [bytes, cause] :
             {std::pair{windows, "is not UTF-8"}, {widened(wide, 2, false), "is in UTF-16LE"}}) {
            const program::Folder folder;
            folder.write("in.toml", bytes);
            convert_as_told(folder, "lockstep " + command, cause);
            CHECK(folder.read("in.utf8.toml") == text);
        }
    }
}

TEST_CASE("encoding: standard input gets a filter") {
    const program::Folder folder;
    folder.write("gc.log", in_utf16(gc_log));
    const auto refusal = typed_in(folder, "gzip < gc.log | lockstep data -");
    CHECK(refusal.code == 2);
    CHECK(program::says(refusal, "pipe it through: zcat | iconv -f UTF-16LE -t UTF-8\n"));
}

TEST_CASE("encoding: no pause is lost if a log goes on in UTF-16, or stands beside such a file") {
    const program::Folder folder;
    folder.write("gc.log", gc_log);
    folder.write("gc.log.1", in_utf16(gc_log));
    convert_as_told(folder, "lockstep data gc.log gc.log.1", "is in UTF-16LE");
    folder.write("both.log", gc_log + "\xff\xfe" + in_utf16(gc_log));
    convert_as_told(folder, "lockstep data both.log", "both.log:3: this line is in UTF-16");
    CHECK(folder.read("both.utf8.log") == gc_log + gc_log);
}

TEST_CASE("encoding: stray bytes in other lines of a log change nothing") {
    const program::Folder folder;
    const auto summary_with = [&](const std::string& line) {
        folder.write("gc.log", "start " + line + gc_log + line);
        const auto answer = typed_in(folder, "lockstep data gc.log --json");
        CHECK(answer.code == 0);
        return nlohmann::json::parse(answer.out);
    };
    const auto clean = summary_with("cafe\n");
    CHECK(clean["series"][0]["longest_ns"] == 900'000'000);
    CHECK(summary_with("\xff\xfe caf\xe9 \xc3\n") == clean);
}

}  // namespace lockstep::test::file_forms
