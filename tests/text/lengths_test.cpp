#include "support/text/lengths.hpp"

#include "support/text/text.hpp"
#include "tests/support/catch.hpp"

namespace lockstep::test {

using text::read_length;

TEST_CASE("text: lengths of time are read as users type them") {
    const std::pair<const char*, Duration> lengths[] = {
        {"0", {}},
        {"7ns", nanoseconds(7)},
        {"40us", microseconds(40)},
        {"1.5s", milliseconds(1'500)},
        {".5s", milliseconds(500)},
        {"5.s", seconds(5)},
        {"-2s", seconds(-2)},
        {"2m", seconds(120)},
        {"2min", seconds(120)},
        {"1h30m", seconds(5'400)},
        {"0.1h", seconds(360)},
        {"2w", seconds(1'209'600)},
        {"1y", seconds(31'536'000)},
        {"0.3333333333333333333333s", nanoseconds(333'333'333)}};
    for (const auto& [text, length] : lengths) {
        INFO(text);
        CHECK((read_length(text) == length));
    }
    for (const char* text : {"", "5", "s", ".s", "-", "--1s", "1e3s", "1.2.3s", "5s ", " 5s",
                             "5s5s", "5s1h", "1s..2s", "5 sx", "300y", "99999999999999999999ns"}) {
        INFO(text);
        CHECK_FALSE(read_length(text));
    }
}

TEST_CASE("text: each length of time that is printed can be read") {
    for (const Duration length :
         {nanoseconds(7), microseconds(1'500), milliseconds(-250), seconds(4'046)})
        CHECK((read_length(text::span_text(length)) == length));
    for (const Duration length : {seconds(17), seconds(245), seconds(11'520), seconds(262'800)})
        CHECK((read_length(text::long_span_text(length)) == length));
}

}  // namespace lockstep::test
