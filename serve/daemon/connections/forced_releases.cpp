#include "serve/daemon/connections/forced_releases.hpp"

#include "core/base/format.hpp"
#include "core/node/target.hpp"
#include "serve/daemon/base/logging.hpp"

#include <nlohmann/json.hpp>

#include <string_view>

namespace lockstep::serve {
namespace {

/// Returns the member of a JSON object as JSON, so a text has quotes.
std::string member_or_unknown(const std::string& object, const char* name) {
    const auto parsed = nlohmann::json::parse(object, nullptr, false);
    return parsed.contains(name) ? parsed.at(name).dump() : "unknown";
}

}  // namespace

void ForcedReleases::on_request(node::CallId call, const node::Request& request,
                                const Stream& caller) {
    const std::string_view path = request.target.substr(0, request.target.find('?'));
    const std::string_view action = path.substr(path.rfind('/') + 1);
    if (action != "revoke" && !action.contains('%')) return;
    const auto target = node::parse_target(request.target);
    if (!target || target->segments.size() != 3 || target->segments[2] != "revoke") return;
    std::string who = caller.remote().text();
    if (const std::string subject = caller.subject(); !subject.empty()) who += " (" + subject + ")";
    if (request.body.size() > node::max_body) return;
    auto members = nlohmann::json::parse(request.body, nullptr, false);
    if (!members.is_object()) members = nlohmann::json::object();
    for (const auto& [name, value] : target->query)
        if ((name == "immediately" || name == "fencingToken") && nlohmann::json::accept(value) &&
            value.size() < 32)
            members[name] = nlohmann::json::parse(value);
    open_[call] = {target->segments[1], who, members.dump()};
}

void ForcedReleases::on_answer(node::CallId call, const node::Response& response) {
    const auto found = open_.extract(call);
    const bool done = response.status == 200;
    if (!found || (!done && response.status != 504)) return;
    const Asked& asked = found.mapped();
    log_warning(fmt::format(
        "forced release: {} {} lock {} of holder {} with token {}{}", asked.caller,
        done ? "revoked" : "may have revoked",
        nlohmann::json(asked.lock).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace),
        member_or_unknown(response.body, "clientId"),
        member_or_unknown(done ? response.body : asked.body, "fencingToken"),
        member_or_unknown(asked.body, "immediately") == "true" ? ", immediately" : ""));
}

}  // namespace lockstep::serve
