#include "extras/real/live/own/service.hpp"

#include "core/base/format.hpp"
#include "extras/real/engine/common/clock.hpp"

#include <algorithm>

namespace lockstep::real::live {

Result<void> Remote::await_answer(const std::function<bool()>& stop, Duration patience) {
    const std::int64_t give_up = now_ns() + patience.ns;
    while (!answers() && !stop()) {
        if (now_ns() > give_up)
            return Error{fmt::format("no server at {} has carried out a request: {}",
                                     access_.endpoints.front(), problem_),
                         {}};
        sleep_for(milliseconds(50));
    }
    return {};
}

const Service* service_named(const std::string& name) {
    const auto found = std::ranges::find(services(), name, &Service::name);
    return found == services().end() ? nullptr : &*found;
}

const std::vector<Service>& services() {
    static const std::vector<Service> all{
        {"etcd", server_kind("etcd-cluster"), "libcurl4-openssl-dev", etcd_factory(), true, "2379",
         "leases, and keys that belong to them", seconds(2)},
        {"redis", server_kind("redis"), "libhiredis-dev", redis_factory(), false, "6379",
         "one key that expires"},
        {"redis-failover", server_kind("redis-failover"), "libhiredis-dev",
         redis_failover_factory(), false, "26379", "one key that expires", seconds(3)},
        {"zookeeper", server_kind("zookeeper-cluster"), "libzookeeper-mt-dev", zookeeper_factory(),
         true, "2181", "a node, and ephemeral nodes below it", seconds(3)},
        {"lockstepd", server_kind("lockstepd-cluster"), "libcurl4-openssl-dev", lockstepd_factory(),
         true, "7400", "one lock", seconds(3)},
    };
    return all;
}

}  // namespace lockstep::real::live
