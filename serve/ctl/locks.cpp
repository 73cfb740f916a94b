#include "serve/ctl/commands.hpp"
#include "serve/ctl/output.hpp"
#include "serve/ctl/service.hpp"
#include "text/text.hpp"
#include <fmt/core.h>

#include <cstdint>
#include <string>
#include <utility>

namespace lockstep::ctl {
namespace {

Json all_locks(Service& service, const std::string& prefix) {
    Json locks = Json::array();
    std::string target = "/locks?limit=1000";
    if (!prefix.empty()) target += "&prefix=" + serve::percent_encoded(prefix);
    for (std::string after;;) {
        Json page = service.get(target + after);
        for (Json& lock : page.at("locks")) locks.push_back(std::move(lock));
        if (page.at("more") != true || page.at("locks").empty()) return locks;
        after =
            "&after=" + serve::percent_encoded(locks.back().at("resourceKey").get<std::string>());
    }
}

std::string locks_text(const Json& locks) {
    if (locks.empty()) return "no lock is held\n";
    using Align = harness::Table::Align;
    const auto text = [](const Json& value) {
        return harness::printable(value.get<std::string>());
    };
    harness::Table table({Align::Left, Align::Left, Align::Right, Align::Right, Align::Right});
    table.row({{"lock"}, {"holder"}, {"token"}, {"lease"}, {"waiters"}});
    for (const Json& lock : locks) {
        const std::string name = text(lock.at("resourceKey"));
        const std::string waiters = lock.at("waiterCount").dump();
        if (const auto holder = lock.find("holder"); holder != lock.end()) {
            const Duration lease = milliseconds(holder->at("leaseDurationMs").get<std::uint32_t>());
            table.row({{name},
                       {text(holder->at("clientId"))},
                       {holder->at("fencingToken").dump()},
                       {harness::span_text(lease)},
                       {waiters}});
        } else {
            table.row({{name}, {"(free)"}, {"-"}, {"-"}, {waiters}});
        }
        for (const Json& waiter : lock.value("waiters", Json::array()))
            table.note({"waiting: " + text(waiter.at("clientId"))});
    }
    return table.text({}, "");
}

}  // namespace

void show_locks(const Options& options) {
    Service service(access_in(options));
    const Json locks =
        options.name.empty()
            ? all_locks(service, options.prefix)
            : Json::array({service.get("/locks/" + serve::percent_encoded(options.name))});
    print(options.json ? json_text({{"locks", locks}}, 2) + "\n" : locks_text(locks));
}

}  // namespace lockstep::ctl
