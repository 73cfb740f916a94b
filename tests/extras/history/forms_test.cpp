#include "tests/input/forms.hpp"

#include "tests/extras/history/histories.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

namespace lockstep::test::histories {
namespace {

enum class Spelling : std::uint8_t { Lines, Array, Indented, Seconds, Edn, Untimed, Rows };

struct FormStep {
    std::uint64_t ms = 0, process = 0, lock = 0, token = 0;
    const char* op = "";
    bool call = true;
};

std::string spelled(const FormStep& step, Spelling spelling) {
    const std::string type = step.call ? "invoke" : "ok";
    const std::string value = fmt::format("[{} {}]", step.lock, step.token);
    if (spelling == Spelling::Rows)
        return fmt::format("{}\t:{}\t:{}\t{}", step.process, type, step.op, value);
    const std::string time =
        fmt::format("{}{}", step.ms, spelling == Spelling::Seconds ? "e-3" : "000000");
    if (spelling >= Spelling::Edn)
        return fmt::format(
            "#jepsen.history.Op{{:f :{}, :value {} #_ :x :e [\\}} \"}}\"] :r ##Inf ; }}\n"
            ":type :{} :process {} :time {}}} {{:f :kill :value 1.5 :process :nemesis}} #_{{:a 1}}",
            step.op, value, type, step.process, spelling == Spelling::Edn ? time + "N" : "nil");
    return fmt::format(
        R"({{{0}"time":{1},"process":{2},{0}"op":"{3}","type":"{4}","lock":{5},"token":{6},"note":"}}"}})",
        spelling == Spelling::Indented ? "\n " : "", time, step.process, step.op,
        step.call ? "call" : "ok", step.lock, step.token);
}

/// Three processes take two locks, and sometimes one that another process holds.
std::string drawn_history(std::uint64_t seed, Spelling spelling) {
    Prng random(seed);
    std::string text;
    FormStep step;
    for (int turn = 0; turn < 5; ++turn) {
        step.process = random.below(3);
        step.lock = random.below(2);
        ++step.token;
        for (int i = 0, lines = random.below(5) == 0 ? 2 : 4; i < lines; ++i) {
            step.ms += 1 + random.below(900);
            step.op = i < 2 ? "acquire" : "release";
            step.call = i % 2 == 0;
            if (!text.empty()) text += spelling == Spelling::Array ? "," : "\n";
            text += spelled(step, spelling);
        }
    }
    return spelling == Spelling::Array || spelling == Spelling::Edn ? "[" + text + "]" : text;
}

std::string counts_of(const HistoryReport& report) {
    std::string out = fmt::format("{} {} {}", report.operations, report.locks, report.inconclusive);
    for (const Finding& one : report.findings)
        out += fmt::format(" {}/{}/{}", one.checks, one.violations, one.undecided);
    return out;
}

bool warns_of(const HistoryReport& report, std::string_view kind) {
    return std::ranges::contains(report.warnings, kind, &history::Warning::kind);
}

std::string jepsen_op(int process, const char* type, const char* f, int time,
                      const char* more = "") {
    return fmt::format("{{:process {}, :type :{}, :f :{}, :time {}{}}} ", process, type, f, time,
                       more);
}

}  // namespace

TEST_CASE("histories: every form of a history gives the same verdicts") {
    int violated = 0;
    for (std::uint64_t seed = 0; seed < 140; ++seed) {
        const HistoryReport clean = report_of(drawn_history(seed, Spelling::Lines));
        violated += clean.any(State::Violated) ? 1 : 0;
        const auto spelling = static_cast<Spelling>(seed % 7);
        Prng random(seed);
        auto lines = lines_of_text(drawn_history(seed, spelling));
        if (seed % 2 == 1) lines = file_forms::in_wrapper(lines, random);
        Given given;
        if (spelling == Spelling::Seconds) given.units.time = 1'000'000'000;
        INFO("seed " << seed << ": " << lines.front());
        CHECK(counts_of(report_of(file_forms::stored(lines, random), given)) == counts_of(clean));
    }
    CHECK((violated > 20 && violated < 120));
}

TEST_CASE("histories: a cut anywhere in the last operation leaves the others, and a warning") {
    for (const Spelling spelling : {Spelling::Lines, Spelling::Array, Spelling::Edn}) {
        const std::string whole = drawn_history(1, spelling);
        const std::uint64_t operations = report_of(whole).operations;
        for (std::size_t cut = 1; cut < 50; ++cut) {
            const HistoryReport report = report_of(whole.substr(0, whole.size() - cut));
            CHECK((warns_of(report, "cut-off") && report.operations == operations));
        }
    }
}

TEST_CASE("histories: the log of a killed container or service is read up to the cut") {
    const auto wrapped = [](const std::string& prefix, const std::vector<std::string>& lines) {
        std::string text;
        for (const std::string& one : lines)
            text += prefix + one + (one.ends_with('\n') ? "" : "\n");
        return text;
    };
    const std::vector<std::string> json{line(1, "a", "acquire", "call"),
                                        line(2, "a", "acquire", "ok"), R"({"time":3000000,"proc)"};
    const std::vector<std::string> edn{jepsen_op(0, "invoke", "acquire", 1),
                                       jepsen_op(0, "ok", "acquire", 2), "{:process 0, :ty"};
    const std::string systemd = "Mar  1 10:00:00 host systemd[1]: app.service: a remark\n";
    for (const auto& lines : {json, edn})
        for (const std::string& text :
             {wrapped("app-1  | ", lines) + "app-1 exited with code 137\n",
              systemd + wrapped("Mar  1 10:00:00 host app[7]: ", lines).append(systemd)}) {
            INFO(text);
            const HistoryReport report = report_of(text);
            CHECK((report.operations == 1 && warns_of(report, "cut-off")));
        }
    for (const std::string& text : {wrapped("", json), wrapped("app-1  | ", {json[2], json[0]})}) {
        const auto read = judged(text);
        REQUIRE(!read.has_value());
        CHECK(read.error().message.ends_with("cut this line off, remove it"));
    }
}

TEST_CASE("histories: a long EDN line is read, and a missing brace is not taken for a cut") {
    std::string maps;
    for (int i = 0; i < 40'000; ++i)
        maps += jepsen_op(0, i % 2 == 0 ? "invoke" : "ok", i % 4 < 2 ? "acquire" : "release", i);
    CHECK(report_of("[" + maps + "]").operations == 20'000);
    const std::string first = jepsen_op(1, "invoke", "acquire", 0) + "\n";
    for (const std::string& rest : {with(maps, "}", "\n"), with(maps, "}", "\n").substr(0, 500),
                                    "{:a " + std::string(100, '['), std::string(9, '\0') + maps})
        CHECK(judged(first + rest).error().line == 2);
}

TEST_CASE("histories: Jepsen's order counts, unless the file is sorted by process") {
    const auto turn = [](int process, int from, int to) {
        return jepsen_op(process, "invoke", "acquire", from) +
               jepsen_op(process, "ok", "acquire", from + 10, ", :value {:fence 0}") +
               jepsen_op(process, "invoke", "release", to) +
               jepsen_op(process, "ok", "release", to);
    };
    const HistoryReport raced = report_of(turn(0, 0, 100) + turn(1, 95, 200));
    CHECK((warns_of(raced, "time-order") && !raced.any(State::Violated)));
    CHECK(judged(turn(0, 0, 100) + turn(1, 20, 50)).error().message.starts_with("time goes back"));
    CHECK(!judged(drawn_history(1, Spelling::Untimed), {{}, 1'000, {}}).has_value());
}

TEST_CASE("histories: no mix of units lets two holders pass") {
    constexpr std::array<std::int64_t, 4> units{1, 1'000, 1'000'000, 1'000'000'000};
    for (std::size_t mix = 0; mix < 32; ++mix) {
        Given given;
        given.units = {units.at(mix % 4), units.at(mix / 4 % 4)};
        const std::int64_t first_ms = mix < 16 ? 0 : 1'772'359'200'000;
        std::string text;
        for (std::int64_t i = 0; i < 8; ++i)
            text += fmt::format(
                "{{\"time\":{},\"process\":{},\"op\":\"{}\",\"type\":\"{}\",\"ttl\":{}}}\n",
                (first_ms + i / 2 * 2'000 + i % 2 * 2) * 1'000'000 / given.units.time, i / 2 % 2,
                i < 4 ? "acquire" : "release", i % 2 == 0 ? "call" : "ok",
                30'000'000'000 / given.units.ttl);
        INFO(text);
        CHECK(state(report_of(text, given), PropertyId::Lock1) == State::Violated);
        for (const std::int64_t time_unit : {std::int64_t{0}, given.units.time}) {
            given.units = {time_unit, 0};
            const auto read = judged(text, given);
            CHECK(
                (!read || read.value().any(State::Violated) || !read.value().inconclusive.empty()));
        }
    }
}

TEST_CASE("histories: a short history in milliseconds with a ttl in seconds gets a warning") {
    const auto two_holders = [](int second_at) {
        std::string text;
        for (int i = 0; i < 4; ++i)
            text += fmt::format(
                "{{\"time\":{},\"process\":{},\"op\":\"acquire\",\"type\":\"{}\",\"ttl\":30}}\n",
                i / 2 * second_at + i % 2 * 2, i / 2, i % 2 == 0 ? "call" : "ok");
        return text;
    };
    for (const int ms : {50, 500, 5'000}) CHECK(warns_of(report_of(two_holders(ms)), "ttl-unit"));
    CHECK(state(report_of(two_holders(10)), PropertyId::Lock1) == State::Violated);
    // LOCK-3 needs the TTL even if lines `lost` end the beliefs.
    CHECK(warns_of(report_of("{\"lockstep_history\":1,\"lost\":\"exact\"}\n" +
                             line(0, "a", "acquire", "call", R"("ttl":30000)") +
                             line(5, "a", "acquire", "ok") + line(500, "a", "lost", "call")),
                   "ttl-unit"));
}

TEST_CASE("histories: timeouts that are far apart do not let a free lock count as served") {
    std::string text = line(0, "a", "acquire", "call") + line(1, "a", "acquire", "ok") +
                       line(2, "a", "release", "call") + line(3, "a", "release", "ok");
    Given given;
    given.served_within = 30'000'000'000;
    for (const std::int64_t ms : {60'000, 120'000}) {
        CHECK(state(report_of(text, given), PropertyId::Live5) == State::Held);
        text += line(ms, "b", "acquire", "call") + line(ms + 5'000, "b", "acquire", "unknown");
    }
    CHECK(state(report_of(text, given), PropertyId::Live5) == State::Undecidable);
    CHECK(warns_of(report_of(text), "stuck"));
}

TEST_CASE("histories: a write after the release and an early refused release get warnings") {
    const std::string begin = line(0, "a", "acquire", "call", R"("ttl":30000000000)") +
                              line(1, "a", "acquire", "ok") + line(2, "a", "release", "call");
    CHECK(warns_of(report_of(begin + line(3, "a", "release", "no")), "release-refused"));
    CHECK(!warns_of(report_of(begin + line(31'000, "a", "release", "no")), "release-refused"));
    CHECK(warns_of(report_of(begin + line(3, "a", "release", "ok") + line(4, "a", "write", "call") +
                             line(5, "a", "write", "ok")),
                   "write-after-release"));
}

}  // namespace lockstep::test::histories
