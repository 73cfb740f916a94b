#include "harness/built_in.hpp"
#include "scenarios/services/chubby/chubby_service.hpp"
#include "scenarios/services/consul/consul_service.hpp"
#include "scenarios/services/consumers/consumers_service.hpp"
#include "scenarios/services/dynamodb/dynamodb_service.hpp"
#include "scenarios/services/etcd/etcd_service.hpp"
#include "scenarios/services/kubernetes/kubernetes_service.hpp"
#include "scenarios/services/none/no_lock.hpp"
#include "scenarios/services/postgres/postgres_service.hpp"
#include "scenarios/services/redis/redis_service.hpp"
#include "scenarios/services/redlock/redlock_service.hpp"
#include "scenarios/services/zookeeper/zookeeper_service.hpp"

#include <vector>

namespace lockstep::harness {

std::vector<ServiceEntry> models() {
    return {{"redis", services::make_redis, services::redis_face()},
            {"redis-failover", services::make_redis_failover, services::redis_failover_face()},
            {"redlock", services::make_redlock, services::redlock_face()},
            {"redlock-with-tokens", services::make_redlock, services::redlock_with_tokens_face()},
            {"zookeeper", services::make_zookeeper, services::zookeeper_face()},
            {"etcd", services::make_etcd, services::etcd_face()},
            {"consul", services::make_consul, services::consul_face()},
            {"chubby", services::make_chubby, services::chubby_face()},
            {"consumers", services::make_consumers, services::consumers_face()},
            {"kubernetes", services::make_kubernetes, services::kubernetes_face()},
            {"dynamodb", services::make_dynamodb, services::dynamodb_face()},
            {"postgres", services::make_postgres, services::postgres_face()},
            {"postgres-pooled", services::make_postgres_pooled, services::postgres_pooled_face()},
            {"none", services::make_no_lock, services::no_lock_face()}};
}

}  // namespace lockstep::harness
