#include "serve/ctl/output.hpp"

#include "serve/ctl/failure.hpp"
#include "support/text/text.hpp"

#include <cstdio>

namespace lockstep::ctl {

void print(std::string_view text) {
    const bool written =
        std::fwrite(text.data(), 1, text.size(), stdout) == text.size() && std::fflush(stdout) == 0;
    checked(written ? 0 : -1, "cannot write to standard output");
}

void note(std::string_view message) {
    std::fputs(("lockstepctl: " + text::printable(message) + "\n").c_str(), stderr);
}

}  // namespace lockstep::ctl
