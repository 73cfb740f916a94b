#include "tools/adversary/http_answer.hpp"

#include "scenarios/world/long_names.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>

namespace lockstep::adversary {
namespace {

HttpAnswer::Lock read_lock(const nlohmann::json& json, const std::vector<std::string>& locks) {
    const nlohmann::json& grant = json.contains("holder") ? json.at("holder") : json;
    const auto known = std::ranges::find(locks, json.value("resourceKey", ""));
    HttpAnswer::Lock lock{.lock = static_cast<std::size_t>(known - locks.begin()),
                          .token = FencingToken(grant.value("fencingToken", 0UL)),
                          .holder = grant.value("clientId", ""),
                          .value = grant.value("value", ""),
                          .lease = milliseconds(grant.value("leaseDurationMs", 0L)),
                          .at_least = milliseconds(grant.value("atLeastMs", 0L)),
                          .waiter_count = json.value("waiterCount", 0UL)};
    if (json.value("held", bool(lock.token)) != bool(lock.token)) lock.lock = locks.size();
    if (grant.contains("heldForMs")) lock.held_for = milliseconds(grant.value("heldForMs", 0L));
    if (!json.contains("waiters")) return lock;
    std::vector<std::string>& waiters = lock.waiters.emplace();
    for (const nlohmann::json& waiter : json.at("waiters"))
        waiters.push_back(waiter.value("clientId", ""));
    return lock;
}

}  // namespace

std::optional<HttpAnswer> read_http_answer(const std::string& body,
                                           const std::vector<std::string>& locks) try {
    const auto json = nlohmann::json::parse(body);
    HttpAnswer answer{
        .token = FencingToken(json.value("fencingToken", json.value("highestToken", 0UL))),
        .valid_for = milliseconds(json.value("validForMs", 0L)),
        .session = json.value("sessionId", ""),
        .more = json.value("more", false),
        .changed = json.value("changed", false),
        .lease_max = milliseconds(json.value("leaseMaxMs", 0L))};
    if (json.contains("resourceKey")) answer.locks.push_back(read_lock(json, locks));
    if (json.contains("locks"))
        for (const nlohmann::json& lock : json.at("locks"))
            answer.locks.push_back(read_lock(lock, locks));
    if (std::ranges::contains(answer.locks, locks.size(), &HttpAnswer::Lock::lock))
        return std::nullopt;
    return answer;
} catch (const nlohmann::json::exception&) {
    return std::nullopt;
}

std::string main_members(const std::string& body) {
    constexpr std::array<std::string_view, 5> minor{"cluster", "members", "expiresAt",
                                                    "newExpiresAt", "message"};
    constexpr std::size_t longest = 160;
    const auto json = nlohmann::ordered_json::parse(body, nullptr, false);
    if (!json.is_object()) return body.empty() ? "" : " " + body;
    std::string text;
    for (const auto& [key, value] : json.items())
        if (!std::ranges::contains(minor, key))
            text += " " + key + "=" + (value.is_string() ? value.get<std::string>() : value.dump());
    text = world::with_short_names(text);
    return text.size() <= longest ? text : text.substr(0, longest) + " ...";
}

}  // namespace lockstep::adversary
