// Text is for people. Code that searches it breaks without a failing test when somebody rewords it.
#include "tests/layout/source_tree.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::test::layout::sentences {
namespace {

/// Returns the lines that search a sentence, or split it into words.
std::vector<int> searches_in(std::string_view source) {
    constexpr std::array<std::string_view, 11> sentences{
        "text",  "brief",      "evidence", "harm", "cause",     "broke",
        "pivot", "looks_like", "finding",  "said", "end_detail"};
    constexpr std::array<std::string_view, 8> searches{"find",         "rfind",     "contains",
                                                       "starts_with",  "ends_with", "find_first_of",
                                                       "find_last_of", "substr"};
    const std::string code = code_of(source);
    const std::vector<Token> tokens = tokens_of(code);
    std::vector<int> lines;
    for (std::size_t i = 0; i + 2 < tokens.size(); ++i) {
        const bool is_searched = std::ranges::contains(sentences, tokens[i].text) &&
                                 tokens[i + 1].text == "." &&
                                 std::ranges::contains(searches, tokens[i + 2].text);
        if (is_searched || tokens[i].text == "istringstream" || tokens[i].text == "regex")
            lines.push_back(tokens[i].line);
    }
    return lines;
}

TEST_CASE("layout: no story, meter or debugger searches the text of a note or of evidence") {
    constexpr std::array<std::string_view, 7> readers{
        "tools/repro/explain/",    "tools/repro/story/",   "tools/repro/timeline/lease_tracks",
        "tools/repro/every_fault", "tools/repro/narrator", "harness/meters/",
        "harness/engine/debugger"};
    std::size_t files = 0;
    for (const SourceFile& file : source_tree()) {
        if (std::ranges::none_of(readers, [&](auto start) { return file.path.starts_with(start); }))
            continue;
        ++files;
        for (const int line : searches_in(file.text))
            FAIL_CHECK(file.path << ":" << line
                                 << ": let the writer cite() this fact, or give the note a kind");
    }
    CHECK(files > 80);
}

TEST_CASE("layout: a search in a sentence is found") {
    CHECK(searches_in("if (note->text.starts_with(leads)) {}") == std::vector{1});
    CHECK(searches_in("\nauto at = violation.evidence.find(word);") == std::vector{2});
    CHECK(searches_in("std::istringstream words(evidence);") == std::vector{1});
    CHECK(
        searches_in("// text.find\nif (note.about.has(lock) && sessions.contains(id)) {}").empty());
}

}  // namespace
}  // namespace lockstep::test::layout::sentences
