#include "support/text/text.hpp"

#include "core/base/base64.hpp"
#include "core/base/strings.hpp"
#include "tests/support/catch.hpp"

namespace lockstep::test {

using text::Paint;
using text::Table;
using text::Tone;

TEST_CASE("text: numbers and spans as people write them") {
    CHECK(text::grouped(0) == "0");
    CHECK(text::grouped(999) == "999");
    CHECK(text::grouped(1'000) == "1,000");
    CHECK(text::grouped(1'234'567) == "1,234,567");
    CHECK(text::seconds_text(5'900'999'999) == "5.900");
    CHECK(text::seconds_text(0) == "0.000");
    CHECK(text::span_text(seconds(12)) == "12 s");
    CHECK(text::span_text(milliseconds(3'500)) == "3.5 s");
    CHECK(text::span_text(milliseconds(-250)) == "-250 ms");
    CHECK(text::span_text(microseconds(40)) == "40 us");
    CHECK(text::span_text(nanoseconds(7)) == "7 ns");
    CHECK(text::long_span_text(seconds(17)) == "17 s");
    CHECK(text::long_span_text(seconds(245)) == "4 min 05 s");
    CHECK(text::long_span_text(seconds(3 * 3'600 + 12 * 60)) == "3 h 12 min");
    CHECK(text::long_span_text(seconds(50 * 3'600)) == "2 days 02 h");
}

TEST_CASE("text: Base64 gives the examples of RFC 4648, and refuses other characters") {
    for (const auto& [bytes, text] : {std::pair{"", ""},
                                      {"f", "Zg=="},
                                      {"fo", "Zm8="},
                                      {"foobar", "Zm9vYmFy"},
                                      {"\xfb\xff", "+/8="}}) {
        CHECK(to_base64(bytes) == text);
        CHECK(from_base64(text) == bytes);
    }
    CHECK(from_base64("Zm8") == "fo");
    CHECK(!from_base64("Zm!8"));
    CHECK(!from_base64("Zg==Zg=="));
}

TEST_CASE("text: words, lower case and percent-encoding") {
    CHECK(words_in(" a\tb  c\r\n") == std::vector<std::string>{"a", "b", "c"});
    CHECK(words_in(",a b,,c", ",") == std::vector<std::string>{"a b", "c"});
    CHECK(in_lower_case("@AZ[Ä") == "@az[Ä");
    CHECK(percent_encoded("a-Z_9../ä") == "a-Z_9%2E%2E%2F%C3%A4");
}

TEST_CASE("text: columns are as wide as they need to be, whatever the colour") {
    Table table({Table::Align::Left, Table::Align::Right, Table::Align::Left});
    table.row({{"name"}, {"n"}, {""}});
    table.row({{"a", Tone::Good}, {"1,000", Tone::Bad}, {"x"}});
    CHECK(table.text({}, "") == "name      n\na     1,000  x\n");
    CHECK(table.text(Paint{true}, "") ==
          "name      n\n\x1b[32ma\x1b[0m     \x1b[1;31m1,000\x1b[0m  x\n");
}

TEST_CASE("text: what is broken at a width is indented, and a long word stays whole") {
    CHECK(text::wrapped("one two three four five six", 4, 24) ==
          "one two three four\n    five six");
    CHECK(text::wrapped("one two three", 4, 0) == "one two three");
    const std::string word(40, 'x');
    CHECK(text::wrapped(word + " and " + word, 2, 30) == word + "\n  and\n  " + word);
}

TEST_CASE("text: notes stand under their row, and widen no column") {
    Table table({Table::Align::Left, Table::Align::Right});
    table.row({{"a"}, {"1"}});
    table.note({"as long as it likes", Tone::Bad});
    table.row({{"b"}, {"22"}});
    CHECK(table.text({}, "") == "a   1\n  as long as it likes\nb  22\n");
}

TEST_CASE("text: within a width, the last column and notes are broken at spaces") {
    Table table({Table::Align::Left, Table::Align::Left});
    table.row({{"name"}, {"one two three four five six"}});
    table.row({{"n"}, {"a-word-that-does-not-fit-at-all"}});
    table.note({"a note that is longer than that, too"});
    CHECK(table.text({}, "", 26) ==
          "name  one two three four\n"
          "      five six\n"
          "n     a-word-that-does-not-fit-at-all\n"
          "  a note that is longer\n"
          "  than that, too\n");
    CHECK(table.text({}, "", 0).contains("four five six\n"));
}

TEST_CASE("text: what comes from elsewhere does nothing to a terminal") {
    CHECK(text::printable("plain, gr\u00fcn \u6f22 \U0001f512") ==
          "plain, gr\u00fcn \u6f22 \U0001f512");
    CHECK(text::printable("a\x1b[31mb\n\t\x7f") == "a\\x1b[31mb\\x0a\\x09\\x7f");
    CHECK(text::printable("\xff\xc3") == "\\xff\\xc3");  // not UTF-8, cut off
    CHECK(text::printable("\xc2\x9b"
                          "31m") == "\\xc2\\x9b31m");  // the other escape
    CHECK(text::printable("\xc0\xaf\xed\xa0\x80") == "\\xc0\\xaf\\xed\\xa0\\x80");
}

}  // namespace lockstep::test
