#include "extras/real/verify/run/site.hpp"

#include "core/base/format.hpp"
#include "core/base/in_seconds.hpp"
#include "extras/real/engine/simulated/guest_environment.hpp"
#include "extras/real/verify/run/variables.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::real::verify {

std::optional<std::size_t> Site::program_at(sandbox::NodeId node) const {
    const auto found = std::ranges::find(nodes, node);
    if (found == nodes.end()) return std::nullopt;
    return static_cast<std::size_t>(found - nodes.begin());
}

std::optional<std::size_t> Site::server_at(sandbox::NodeId node) const {
    for (std::size_t server = 0; server < application.servers.size(); ++server)
        if (engine.server_node(server) == node) return server;
    return std::nullopt;
}

void Site::put_away(const std::filesystem::path& path) const {
    if (std::filesystem::exists(path))
        std::filesystem::rename(path, fmt::format("{}.lost-{}", path.string(), now().ns));
}

sandbox::Started Site::start(const std::string& command, std::size_t machine) const {
    const sandbox::NodeId node = engine.client_node(machine);
    // The check is not under test, so it is told which Redis is the primary by now.
    std::vector<Node> servers;
    for (std::size_t part = 0; part < subject.setup.parts.size(); ++part) {
        const ServerGroup& group = engine.servers_of(part);
        const auto first =
            servers.insert(servers.end(), group.nodes().begin(), group.nodes().end());
        if (machine == application.programs() && group.primary() > 0)
            std::iter_swap(first, first + 1);
    }
    sandbox::Launch launch = launch_of(command, name_of(machine), subject.setup, servers);
    if (!application.service.empty() && machine < application.programs())
        launch.environment = overlaid(
            launch.environment,
            {application.is_service(machine)
                 ? fmt::format("PORT={}", application.service_port)
                 : fmt::format("SERVICE_URL=http://127.0.0.1:{}", application.service_port)});
    return engine.world().start(node, launch);
}

void Site::tell(Happening happening) {
    happening.at = now();
    if (happening.kind == Happening::Kind::Output) happening.text = secrets.hidden(happening.text);
    if (happening.kind == Happening::Kind::Output)
        engine.transcript().add(happening.who, happening.text);
    else
        engine.transcript().add("run", happening.who + " " + happening.text);
    happenings.push_back(std::move(happening));
}

void Site::warn_of_unseen(const std::string& who, const std::string& which, const char* remedy) {
    caveats.insert(
        fmt::format("Lockstep cannot see the requests of {} {}, so they met no fault{}{}", who,
                    which, *remedy == '\0' ? "" : ". ", remedy));
}

std::string length_text(Duration span) {
    if (span < seconds(1)) return span_in_seconds(span);
    const std::string text = span >= seconds(120) ? text::long_span_text(span) : rough_text(span);
    return text.substr(0, text.find(" 00 "));
}

}  // namespace lockstep::real::verify
