// `lockstepctl watch`.
#include "core/base/format.hpp"
#include "core/holder/watcher.hpp"
#include "serve/client/courier.hpp"
#include "serve/common/time.hpp"
#include "serve/ctl/commands.hpp"
#include "serve/ctl/output.hpp"
#include "serve/ctl/service.hpp"
#include "support/text/text.hpp"

#include <string>
#include <utility>

namespace lockstep::ctl {
namespace {

std::string holder_line(const Options& options, const holder::Answer& seen) {
    if (options.json) {
        Json line{{"resourceKey", options.name}, {"held", bool(seen.token)}};
        if (seen.token)
            line["holder"] = {{"clientId", seen.holder}, {"fencingToken", seen.token.value}};
        if (!seen.value.empty()) line["holder"]["value"] = seen.value;
        return json_text(line);
    }
    if (!seen.token) return "free";
    return text::printable(fmt::format("held by {} with token {}{}{}", seen.holder,
                                       seen.token.value, seen.value.empty() ? "" : ": ",
                                       seen.value));
}

}  // namespace

void watch_lock(const Options& options) {
    if (options.name.empty()) throw Failure(Exit::Usage, "NAME is empty; expected a lock's name");
    const Access access = access_in(options);
    serve::Courier courier(client_for(access), access, "");
    holder::Watcher watcher(
        {.servers = access.servers.size(),
         .timeout = access.timeout,
         .addresses = serve::addresses_to_follow(access, options.fixed_servers)});
    holder::Effects effects;
    watcher.watch(options.name, {}, serve::boot_time());
    while (true) {
        if (!courier.step(watcher, effects)) courier.wait(watcher.wake_at());
        if (std::erase(effects.notices, holder::Notice::OtherCluster) > 0)
            note(courier.trouble.text());
        if (!std::exchange(effects.notices, {}).empty()) {
            // A wrong address should fail soon. A watcher outlasts an outage.
            if (!watcher.has_reached()) throw reply_of(courier.trouble).failure();
            note(courier.trouble.text() + "; still trying");
        }
        if (watcher.is_watching()) continue;
        if (watcher.setback() == holder::Setback::Unsupported)
            throw Failure(Exit::Refused, courier.trouble.text());
        if (watcher.setback() == holder::Setback::ClusterChanged)
            throw Failure(Exit::ClusterChanged, serve::cluster_changed_text());
        if (watcher.setback() != holder::Setback::None) throw reply_of(courier.trouble).failure();
        print(holder_line(options, watcher.result()) + "\n");
        if (options.once) return;
        watcher.watch(options.name, watcher.result().token, LocalTime::never());
    }
}

}  // namespace lockstep::ctl
