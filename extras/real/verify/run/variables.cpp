#include "extras/real/verify/run/variables.hpp"

#include "core/base/format.hpp"
#include "extras/real/engine/drivers/shell.hpp"
#include "extras/real/engine/servers/variables.hpp"
#include "extras/real/engine/simulated/guest_environment.hpp"

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <set>
#include <span>
#include <string_view>

namespace lockstep::real::verify {
namespace {

using Variables = std::vector<std::string>;

Variables variables_of(const real::Setup& service, std::span<const real::Node> nodes) {
    const real::Node& first = nodes.front();
    if (service.server == nullptr)
        return real::host_and_port("SERVER_", first, {"SERVER_URL=http://" + first.address()});
    if (service.server->client_settings != nullptr) return service.server->client_settings(first);
    return service.server->variables == nullptr ? Variables() : service.server->variables(nodes);
}

/// True if the text stands in the command, in a script that it names, or in one that those name.
bool is_in_scripts(std::string_view text, const std::string& command) {
    constexpr std::size_t most_scripts = 32;
    constexpr std::uintmax_t largest_script = 1 << 20;
    constexpr const char* separators = " \t\r\n;|&()<>'\"`=,[]";
    std::set<std::string> seen;
    for (std::vector<std::string> left{command}; !left.empty();) {
        const std::string script = std::move(left.back());
        left.pop_back();
        if (script.contains(text)) return true;
        for (std::size_t end = 0, at = 0;
             (at = script.find_first_not_of(separators, end)) != script.npos;) {
            end = script.find_first_of(separators, at);
            const std::string word = script.substr(at, end - at);
            // For anything but a regular file, the size is the largest number.
            std::error_code no_file;
            if (seen.size() == most_scripts ||
                std::filesystem::file_size(word, no_file) > largest_script ||
                !seen.insert(word).second)
                continue;
            std::getline(std::ifstream(word), left.emplace_back(), '\0');
        }
    }
    return false;
}

}  // namespace

sandbox::Launch launch_of(const std::string& command, const std::string& machine,
                          const real::Setup& setup, const std::vector<real::Node>& nodes) {
    Variables all =
        real::users_environment(std::filesystem::path(sandbox::guest_folder) / machine, command);
    // These would lead to the user's real servers, or through a proxy that does not exist here.
    std::erase_if(all, [](const std::string& entry) {
        for (const char* name : {"PGHOSTADDR=", "PGSERVICE=", "http_proxy=", "HTTP_PROXY=",
                                 "https_proxy=", "HTTPS_PROXY=", "all_proxy=", "ALL_PROXY="})
            if (entry.starts_with(name)) return true;
        return false;
    });
    all = real::overlaid(
        all, {"PYTHONUNBUFFERED=1", fmt::format("SHARED_DIR={}", sandbox::shared_folder)});
    std::string filled = command;
    std::span<const real::Node> rest = nodes;
    std::set<std::string> given;
    for (const real::Setup& service : setup.parts) {
        if (service.servers() == 0) continue;
        // Of two databases, the first gets DATABASE_URL.
        for (const std::string& entry : variables_of(service, rest.first(service.servers())))
            if (given.insert(entry.substr(0, entry.find('='))).second)
                all = real::overlaid(all, {entry});
        if (service.server == nullptr)
            filled = real::filled_in(command, {{"host", rest.front().host},
                                               {"port", std::to_string(rest.front().ports[0])}});
        rest = rest.subspan(service.servers());
    }
    // etcdctl ends with an error if it gets both a flag and its variable. Source: verifyEnv in
    // pkg/flags/flag.go of etcd 3.4 and 3.5.
    if (given.contains("ETCDCTL_ENDPOINTS") && is_in_scripts("--endpoints", command))
        all = real::overlaid(all, {"ETCDCTL_ENDPOINTS"});
    std::erase_if(all, [](const std::string& entry) { return !entry.contains('='); });
    return {.command = real::in_shell(filled).command, .environment = all, .joins_errors = true};
}

}  // namespace lockstep::real::verify
