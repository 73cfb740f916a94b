#include "extras/real/verify/model/application.hpp"

#include <utility>

namespace lockstep::real::verify {

std::vector<std::string> program_names(std::size_t workers, std::size_t services) {
    std::vector<std::string> names;
    for (const auto& [role, count] : {std::pair("worker-", workers), {"service-", services}})
        for (char letter = 'a'; letter <= 'z' && std::cmp_less(letter - 'a', count); ++letter)
            names.push_back(std::string(role) + letter);
    return names;
}

}  // namespace lockstep::real::verify
