#include "support/text/junit.hpp"

#include "core/base/format.hpp"
#include "support/text/html.hpp"

#include <cstddef>

namespace lockstep::text {
namespace {

using CaseResult = JunitCase::Result;

std::string xml_text(std::string_view text) {
    return escaped(text, "\n\t");
}

std::string case_text(const std::string& suite, const JunitCase& one) {
    std::string out = fmt::format("    <testcase classname=\"{}\" name=\"{}\"", xml_text(suite),
                                  xml_text(one.name));
    if (one.result == CaseResult::Passed && one.body.empty()) return out + "/>\n";
    out += ">\n";
    if (one.result == CaseResult::Passed)
        return out + fmt::format("      <system-out>{}</system-out>\n    </testcase>\n",
                                 xml_text(one.body));
    if (one.result == CaseResult::Skipped)
        return out + fmt::format("      <skipped message=\"{}\"/>\n    </testcase>\n",
                                 xml_text(one.message));
    const char* element = one.result == CaseResult::Failed ? "failure" : "error";
    return out + fmt::format(
                     "      <{0} type=\"{1}\" message=\"{2}\">{3}</{0}>\n"
                     "    </testcase>\n",
                     element, xml_text(one.kind), xml_text(one.message), xml_text(one.body));
}

struct Counts {
    std::size_t tests = 0;
    std::size_t failures = 0;
    std::size_t errors = 0;
    std::size_t skipped = 0;

    void add(const JunitSuite& suite) {
        for (const auto& one : suite.cases) {
            ++tests;
            failures += one.result == CaseResult::Failed ? 1 : 0;
            errors += one.result == CaseResult::Error ? 1 : 0;
            skipped += one.result == CaseResult::Skipped ? 1 : 0;
        }
    }
    std::string text() const {
        return fmt::format("tests=\"{}\" failures=\"{}\" errors=\"{}\" skipped=\"{}\"", tests,
                           failures, errors, skipped);
    }
};

}  // namespace

std::string junit_text(std::string_view name, const std::vector<JunitSuite>& suites) {
    Counts all;
    std::string inside;
    for (const auto& suite : suites) {
        Counts counts;
        counts.add(suite);
        all.add(suite);
        inside +=
            fmt::format("  <testsuite name=\"{}\" {}>\n", xml_text(suite.name), counts.text());
        for (const auto& one : suite.cases) inside += case_text(suite.name, one);
        inside += "  </testsuite>\n";
    }
    return fmt::format(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
        "<testsuites name=\"{}\" {}>\n{}</testsuites>\n",
        xml_text(name), all.text(), inside);
}

}  // namespace lockstep::text
