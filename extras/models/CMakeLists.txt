# The libraries in `models` below are compiled together as one translation unit. Each model keeps
# its private names in its own namespace to avoid clashes. The exception is redis_client.cpp, so
# `redis` must be last in the list.
lockstep_library(services_kv FOLDERS kv APART kv/consensus.cpp
  LINKS lockstep::world)
set(models redlock zookeeper etcd consul chubby consumers none dynamodb postgres kubernetes redis)
lockstep_library(services_models FOLDERS ${models} APART etcd/api_text.cpp
  HEADERS_OF Boost::headers nlohmann_json::nlohmann_json
  LINKS lockstep::services_kv lockstep::etcd lockstep::holder)
target_compile_options(lockstep_services_kv PRIVATE ${lockstep_no_line_numbers})
target_compile_options(lockstep_services_models PRIVATE ${lockstep_no_line_numbers})
lockstep_library(models FOLDERS . LINKS lockstep::one_run lockstep::services_models)
