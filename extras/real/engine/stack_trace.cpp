#include "extras/real/engine/stack_trace.hpp"

namespace lockstep::real {

bool is_unindented_frame(std::string_view line) {
    const auto has = [&](std::string_view part) { return line.contains(part); };
    // PHP: "#12 /app/a.php(7): f()". With Xdebug: "PHP   2. f() /app/a.php:7".
    if (line.starts_with('#') && line.find_first_not_of("0123456789", 1) > 1)
        return has("): ") || has("]: ") || has("{main}") || has(" 0x");
    if (line.starts_with("PHP  ") || line.ends_with("Stack trace:") || line == "[stacktrace]" ||
        line == "stack backtrace:")
        return true;
    // Ruby: "/app/a.rb:7:in `f'". The line of the error goes on after the quote.
    if ((has(":in `") || has(":in '")) && line.ends_with('\'') && !has("': ")) return true;
    // Go: "goroutine 1 [running]:", "main.(*T).f(0x1, 0x2)", "created by main.f in goroutine 1".
    const std::string_view function = line.substr(0, line.rfind('('));
    const bool is_call =
        function.contains('.') && function.find_first_of(" :") == line.npos &&
        (line.ends_with("()") || line.ends_with("(...)") || (line.ends_with(')') && has("0x")));
    return is_call || (line.starts_with("goroutine ") && line.ends_with("]:")) ||
           (line.starts_with("created by ") && has(" in goroutine "));
}

}  // namespace lockstep::real
