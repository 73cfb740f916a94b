#include "support/text/paths.hpp"

#include "core/base/format.hpp"
#include "support/text/text.hpp"

namespace lockstep::harness {

std::string link_target(std::string_view path) {
    constexpr std::string_view plain =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~/";
    std::string out;
    for (const char c : path) {
        if (plain.find(c) != std::string_view::npos)
            out += c;
        else
            out += fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
    return out;
}

std::string shell_path(const std::string& path) {
    return shell_word(path.starts_with('-') && path != "-" ? "./" + path : path);
}

}  // namespace lockstep::harness
