#include "tests/extras/history/histories.hpp"

#include <algorithm>

namespace lockstep::test::histories {

TEST_CASE("histories: control characters stay out of what is printed") {
    // ESC, BEL, DEL, a line feed, and CSI from the second set of controls.
    const std::string name = R"(\u001b[31m\u0007\u007f\n\u009b2J)";
    const std::string named = R"("lock":")" + name + R"(","resource":")" + name + R"(")";
    const std::string text =
        line(0, name, "acquire", "call", named.substr(0, named.find(",\"res"))) +
        line(1, name, "acquire", "ok", R"("token":2)") +
        line(2, "b", "acquire", "call", named.substr(0, named.find(",\"res"))) +
        line(3, "b", "acquire", "ok", R"("token":1)") +
        line(4, name, "write", "call", named + R"(,"token":2)") + line(5, name, "write", "ok") +
        line(6, "b", "write", "call", named + R"(,"token":1)") + line(7, "b", "write", "ok");
    HistoryReport report = report_of(text);
    report.files = {"h\x1b[2J\xff.jsonl"};
    CHECK(in_state(report, State::Violated) == "LOCK-1 LOCK-2 FENCE-1 BELIEF-1 LIN-1");
    const auto controls = [](const std::string& out) {
        return std::ranges::count_if(out, [](char c) {
            const auto byte = static_cast<unsigned char>(c);
            return (byte < 0x20 && c != '\n') || byte == 0x7f;
        });
    };
    const std::string printed = history::report_text(report, {});
    CHECK(controls(printed) == 0);
    CHECK(!printed.contains("\xc2\x9b"));
    CHECK(printed.contains(R"(process \x1b[31m\x07\x7f\x0a\xc2\x9b2J)"));
    const std::string json = history::report_json(report);
    CHECK(controls(json) == 0);
    CHECK(!json.contains("\xc2\x9b"));
    CHECK(!json.contains('\xff'));
    // The names as they are, for whoever reads them from there.
    CHECK(json.contains(R"(process \u001b[31m\u0007\u007f\u000a\u009b2J)"));
}

}  // namespace lockstep::test::histories
