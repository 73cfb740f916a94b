#include "support/text/html.hpp"

#include "support/text/text.hpp"
#include "support/text/utf8.hpp"

#include <algorithm>

namespace lockstep::text {

std::string escaped(std::string_view text, std::string_view kept) {
    std::string out;
    while (!text.empty()) {
        const std::string_view one = text.substr(0, std::max<std::size_t>(utf8_length(text), 1));
        text.remove_prefix(one.size());
        if (one == "&")
            out += "&amp;";
        else if (one == "<")
            out += "&lt;";
        else if (one == ">")
            out += "&gt;";
        else if (one == "\"")
            out += "&quot;";
        else if (one == "\xef\xbf\xbe" || one == "\xef\xbf\xbf")  // XML 1.0 forbids these
            out += printable(one.substr(0, 2)) + printable(one.substr(2));
        else
            out += kept.find(one) == std::string_view::npos ? printable(one) : std::string(one);
    }
    return out;
}

std::string_view palette() {
    return R"(:root {
  --ground: #ffffff; --raised: #f5f7fa; --ink: #16202c; --soft: #4a5868; --line: #cdd5de; --grid: #e4e9ee;
  --main: #0b5cad; --main-soft: #8fb6dc; --now: #8a5a00; --pick: #c4002f; --want: #6b3fa0; --band: #eef2f6;
  --good: #0f6b3a; --good-ground: #e7f6ec; --bad: #c4002f; --bad-ground: #fdecef; --excused: #7a5200; --excused-ground: #fff4dc;
  --heat0: #f5f7fa; --heat1: #dbe8f5; --heat2: #b4d0ea; --heat3: #7fafdb; --heat4: #3c7fc0; --heat5: #0b4a8c; --on-low: #16202c; --on-high: #ffffff;
  color-scheme: light;
}
@media screen and (prefers-color-scheme: dark) {
:root {
  --ground: #0f151c; --raised: #18212b; --ink: #e8eef5; --soft: #a9b7c6; --line: #46566a; --grid: #232e3a;
  --main: #5aa9f5; --main-soft: #2f5f90; --now: #f0c469; --pick: #ff6b81; --want: #c3a2f0; --band: #18212b;
  --good: #6fd39a; --good-ground: #10281b; --bad: #ff6b81; --bad-ground: #33121a; --excused: #f0c469; --excused-ground: #2e2410;
  --heat0: #18212b; --heat1: #17324d; --heat2: #1a4a78; --heat3: #2568a8; --heat4: #5aa0e0; --heat5: #a8d1fa; --on-low: #e8eef5; --on-high: #06182b;
  color-scheme: dark;
}
}
)";
}

std::string_view page_basics() {
    return R"(* { box-sizing: border-box; }
body { margin: 0 auto; max-width: 1240px; padding: 0 20px 40px; background: var(--ground); color: var(--ink); font: 15px/1.45 system-ui, -apple-system, "Segoe UI", Roboto, sans-serif; }
h1, h2, h3, p, ul, figure, pre { margin: 0; padding: 0; }
h1 { font-size: 22px; line-height: 1.2; }
h2 { font-size: 17px; margin: 32px 0 8px; padding-top: 10px; border-top: 1px solid var(--line); }
h3 { font-size: 15px; margin: 14px 0 4px; overflow-wrap: anywhere; }
header { padding: 16px 0 10px; }
header p, .hint { color: var(--soft); font-size: 13.5px; max-width: 90ch; overflow-wrap: anywhere; }
)";
}

}  // namespace lockstep::text
