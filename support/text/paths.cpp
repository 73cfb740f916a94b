#include "support/text/paths.hpp"

#include "core/base/strings.hpp"
#include "support/text/text.hpp"

namespace lockstep::text {

std::string link_target(std::string_view path) {
    return percent_encoded(path, ".~/");
}

std::string shell_path(const std::string& path) {
    return shell_word(path.starts_with('-') && path != "-" ? "./" + path : path);
}

}  // namespace lockstep::text
