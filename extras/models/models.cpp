#include "extras/models/models.hpp"

#include "extras/models/chubby/chubby_service.hpp"
#include "extras/models/consul/consul_service.hpp"
#include "extras/models/consumers/consumers_service.hpp"
#include "extras/models/dynamodb/dynamodb_service.hpp"
#include "extras/models/etcd/etcd_service.hpp"
#include "extras/models/kubernetes/kubernetes_service.hpp"
#include "extras/models/kv/library.hpp"
#include "extras/models/none/no_lock.hpp"
#include "extras/models/postgres/postgres_service.hpp"
#include "extras/models/redis/redis_service.hpp"
#include "extras/models/redlock/redlock_service.hpp"
#include "extras/models/zookeeper/zookeeper_service.hpp"
#include "harness/services/built_in.hpp"
#include "scenarios/plan/known_systems.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

namespace lockstep::models {
namespace {

class ModelRules final : public world::ServiceRules {
public:
    ModelRules(const std::string& name, world::ServiceTraits its_traits)
        : ServiceRules(its_traits), system_(systems::find(name)) {}

    /// If the scenario does not say how often to renew, a model does so as often as its library.
    void fit(scenario::Resolved& settings, const scenario::Scenario& from) const override {
        if (system_ == nullptr || system_ == &systems::kubernetes) return;  // it has `retry_period`
        const bool is_drawn =
            std::ranges::contains(from.draws, "lease.renew_every", &scenario::Choice::key);
        if (!from.lease.renew_every && !is_drawn && !kv::careful_client.in(settings))
            settings.renew_every = system_->renew_every.of(settings.ttl);
    }

private:
    const systems::System* system_;
};

void add_model(const std::string& name, MakeService make, world::ServiceFace face,
               world::ServiceTraits traits = {.has_own_checks = false}) {
    harness::add_built_in(
        {name, make, std::move(face), std::make_unique<ModelRules>(name, traits)});
}

}  // namespace

void add_models() {
    add_model("redis", make_redis, redis_face());
    add_model("redis-failover", make_redis_failover, redis_failover_face());
    add_model("redlock", make_redlock, redlock_face());
    add_model("redlock-with-tokens", make_redlock, redlock_with_tokens_face());
    add_model("zookeeper", make_zookeeper, zookeeper_face());
    add_model("etcd", make_etcd, etcd_face(), {.has_own_checks = true});
    add_model("consul", make_consul, consul_face());
    add_model("chubby", make_chubby, chubby_face());
    add_model("consumers", make_consumers, consumers_face());
    add_model("kubernetes", make_kubernetes, kubernetes_face());
    add_model("dynamodb", make_dynamodb, dynamodb_face());
    add_model("postgres", make_postgres, postgres_face());
    add_model("postgres-pooled", make_postgres_pooled, postgres_pooled_face());
    add_model("none", make_no_lock, no_lock_face(),
              {.subject = "workers without a lock", .has_own_checks = false});
}

}  // namespace lockstep::models
