cmake_minimum_required(VERSION 3.25)
project(lockstep VERSION 0.4.0 LANGUAGES CXX)

set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_OPTIMIZE_DEPENDENCIES ON)  # no library waits for another one to be built
option(LOCKSTEP_FUZZ "Build the fuzz targets (clang only)" OFF)
include(cmake/lockstep_options.cmake)
include(cmake/embed_catalogue.cmake)
include(cmake/embed_page.cmake)
include(cmake/embed_text.cmake)
include(cmake/first_story.cmake)
option(LOCKSTEP_TESTS "Build the tests" ${PROJECT_IS_TOP_LEVEL})
option(LOCKSTEP_INSTALL "Let `cmake --install` install Lockstep" ${PROJECT_IS_TOP_LEVEL})

option(LOCKSTEP_STATIC "Link the program statically, so that it runs on any Linux" OFF)
# `lockstep live` has clients of real services. Each needs a library. Without it, the command says
# what to install.
if(NOT CMAKE_CROSSCOMPILING)
  find_package(CURL)
  find_library(LOCKSTEP_ZOOKEEPER zookeeper_mt)
endif()
if(LOCKSTEP_STATIC)
  set(CMAKE_FIND_LIBRARY_SUFFIXES .a)
  set(Boost_USE_STATIC_LIBS ON)
endif()
find_package(fmt REQUIRED)
find_package(Boost 1.74 CONFIG REQUIRED COMPONENTS context)
find_package(CLI11 REQUIRED)
find_package(toml11 REQUIRED)
find_package(nlohmann_json REQUIRED)
list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/cmake)
find_package(xxhash MODULE REQUIRED)
find_package(pcre2 MODULE REQUIRED)
find_package(ZLIB REQUIRED)
find_package(Threads REQUIRED)
find_path(LOCKSTEP_FCCP libfccp/csv.h)
if(NOT LOCKSTEP_FCCP)
  message(FATAL_ERROR "libfccp/csv.h (Fast C++ CSV Parser) is missing; install libfccp-dev")
endif()

# Each folder is one target that links only what it may include (docs/architecture.md).
# The installed fmt library is shared, and is built with libstdc++, which does not link with libc++.
option(LOCKSTEP_FMT_HEADER_ONLY "Use fmt as headers alone" OFF)
set(fmt_library $<IF:$<BOOL:${LOCKSTEP_FMT_HEADER_ONLY}>,fmt::fmt-header-only,fmt::fmt>)
include(cmake/precompiled.cmake)
include(cmake/simdjson.cmake)
lockstep_library(base core/base ${fmt_library} xxhash::xxhash)
lockstep_library(events core/events lockstep::base)
lockstep_library(wire core/wire lockstep::events)
lockstep_library(raft core/raft lockstep::events)
lockstep_library(lock core/lock lockstep::wire)
lockstep_library(client core/client lockstep::wire)
lockstep_library(resource core/resource lockstep::wire)
lockstep_library(server core/server lockstep::raft lockstep::lock)
lockstep_library(node core/node lockstep::server)
target_link_libraries(lockstep_node PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
lockstep_library(holder core/holder lockstep::base)
lockstep_library(sim sim lockstep::base Boost::context)
lockstep_library(properties properties lockstep::events lockstep::sim)
lockstep_library(text text lockstep::base)
lockstep_library(plot text/plot lockstep::text)
lockstep_library(posix posix lockstep::base)
lockstep_library(input input lockstep::text ZLIB::ZLIB)
target_link_libraries(lockstep_input PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
lockstep_library(scenario scenarios lockstep::input lockstep::server lockstep::client lockstep::resource lockstep::sim)
target_link_libraries(lockstep_scenario PRIVATE $<BUILD_INTERFACE:toml11::toml11>)
if(toml11_VERSION VERSION_GREATER_EQUAL 4)
  # g++ 14 warns about a std::optional in its parser, although that is a system header.
  target_compile_options(lockstep_scenario PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
endif()
lockstep_library(audit scenarios/audit lockstep::server lockstep::client lockstep::resource)
# g++ 12 wrongly warns about moves of a raft::Message.
target_compile_options(lockstep_audit PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
lockstep_library(world scenarios/world lockstep::scenario lockstep::audit)
lockstep_library(services_raft scenarios/services/raft lockstep::world)
lockstep_library(services_kv scenarios/services/kv lockstep::world)
lockstep_library(services_redis scenarios/services/redis lockstep::services_kv)
lockstep_library(services_redlock scenarios/services/redlock lockstep::services_kv)
lockstep_library(services_zookeeper scenarios/services/zookeeper lockstep::services_kv)
lockstep_library(services_etcd scenarios/services/etcd lockstep::services_kv)
lockstep_library(services_consul scenarios/services/consul lockstep::services_kv)
lockstep_library(services_chubby scenarios/services/chubby lockstep::services_kv)
lockstep_library(services_consumers scenarios/services/consumers lockstep::services_kv)
lockstep_library(services_none scenarios/services/none lockstep::world)
lockstep_library(services_kubernetes scenarios/services/kubernetes lockstep::services_kv)
lockstep_library(services_dynamodb scenarios/services/dynamodb lockstep::services_kv)
lockstep_library(services_postgres scenarios/services/postgres lockstep::services_kv)
# Only `cli` links these two services, so that the first story of script/run need not wait for them.
lockstep_library(services_lockstepd scenarios/services/lockstepd lockstep::services_raft lockstep::node
  lockstep::holder)
target_link_libraries(lockstep_services_lockstepd PRIVATE ${simdjson_target} $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
lockstep_library(services_adversary scenarios/services/adversary lockstep::services_raft
  lockstep::node)
target_link_libraries(lockstep_services_adversary PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
lockstep_library(workloads scenarios/workloads lockstep::world)
lockstep_library(models harness/models lockstep::services_redis lockstep::services_redlock
  lockstep::services_zookeeper lockstep::services_etcd lockstep::services_consul
  lockstep::services_chubby lockstep::services_consumers lockstep::services_none
  lockstep::services_kubernetes lockstep::services_dynamodb lockstep::services_postgres)
lockstep_library(harness harness lockstep::text lockstep::properties lockstep::services_raft
  lockstep::workloads)
# A program with the property LOCKSTEP_WITHOUT_MODELS defines harness::models() itself. Neither it
# nor any static library needs to wait for the models.
set(is_static $<STREQUAL:$<TARGET_PROPERTY:TYPE>,STATIC_LIBRARY>)
target_link_libraries(lockstep_harness INTERFACE
  $<$<NOT:$<OR:${is_static},$<BOOL:$<TARGET_PROPERTY:LOCKSTEP_WITHOUT_MODELS>>>>:lockstep::models>)
lockstep_embed_catalogue(story_harness adversaries catalogue histories incidents troubles)
target_link_libraries(lockstep_harness PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
include(cmake/backtrace.cmake)
lockstep_library(history_export harness/history_export lockstep::harness)
lockstep_library(repro repro lockstep::harness)
lockstep_embed_text(lockstep_repro repro/former_fingerprints.txt repro/former_fingerprints.hpp
  harness::former_fingerprints)
target_compile_definitions(lockstep_repro PRIVATE LOCKSTEP_VERSION="${PROJECT_VERSION}")
lockstep_library(explain repro/explain lockstep::repro)
lockstep_library(shrink repro/shrink lockstep::explain)
lockstep_library(timeline repro/timeline lockstep::explain ZLIB::ZLIB)
lockstep_embed_page(lockstep_timeline repro/timeline/page)
target_link_libraries(lockstep_timeline PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
lockstep_library(gate gate lockstep::shrink lockstep::explain lockstep::posix)
lockstep_embed_text(lockstep_gate gate/catalogue.rates gate/minimums.hpp harness::catalogue_rates)
target_link_libraries(lockstep_gate PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
lockstep_library(logs lease/logs lockstep::harness pcre2::pcre2)
target_link_libraries(lockstep_logs PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
target_include_directories(lockstep_logs SYSTEM PRIVATE ${LOCKSTEP_FCCP})
# simdjson's header is large, so only these files are compiled with it.
set_source_files_properties(history/json_lines.cpp history/json_members.cpp
  PROPERTIES UNITY_GROUP json)
lockstep_library(history history lockstep::timeline lockstep::history_export)
target_link_libraries(lockstep_history PRIVATE ${simdjson_target})
# simdjson is fast only when inlined, and without its own assertions. LOCKSTEP_ASSERT stays on.
if(NOT LOCKSTEP_SANITIZE)
  set_source_files_properties(${PROJECT_BINARY_DIR}/unity/history_json.cpp
    PROPERTIES COMPILE_OPTIONS "-O3;-DNDEBUG")
endif()
lockstep_library(live_servers live/servers lockstep::posix)
include(sandbox/sandbox.cmake)
lockstep_library(live live lockstep::history lockstep::live_servers lockstep::sandbox Threads::Threads)
target_link_libraries(lockstep_live PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
lockstep_library(live_situations live/situations lockstep::live_servers lockstep::text)
lockstep_library(live_drivers live/drivers lockstep::live_situations lockstep::live)
lockstep_library(live_real live/real lockstep::live_drivers)
lockstep_library(live_simulated live/simulated lockstep::live_drivers lockstep::sandbox)
lockstep_library(adapter live/adapter lockstep::live_real lockstep::live_simulated)
lockstep_library(live_explore live/explore lockstep::adapter)
lockstep_library(live_seeds live/seeds lockstep::live_explore lockstep::gate)
target_link_libraries(lockstep_live_seeds PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
# The pages and reports of `lease` are compiled apart from its simulation, which must be fast.
file(GLOB reports CONFIGURE_DEPENDS lease/answer*.cpp lease/emit.cpp lease/page*.cpp
  lease/plot*.cpp lease/report*.cpp)
set_source_files_properties(${reports} PROPERTIES UNITY_GROUP reports)
set_source_files_properties(${PROJECT_BINARY_DIR}/unity/lease_reports.cpp
  PROPERTIES COMPILE_OPTIONS "${lockstep_rarely_run}")
lockstep_library(lease lease lockstep::logs lockstep::plot)
target_compile_definitions(lockstep_lease PRIVATE LOCKSTEP_VERSION="${PROJECT_VERSION}")
target_link_libraries(lockstep_lease PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
lockstep_embed_text(lockstep_lease lease/page_choice.js lease/page_choice.hpp lease::choice_script)
lockstep_library(lease_known lease/known lockstep::lease)
lockstep_library(compare compare lockstep::shrink lockstep::timeline lockstep::plot)
target_link_libraries(lockstep_compare PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)

# Files with options include CLI11, which takes longer to compile than the files themselves. Compiled
# together, they read it once.
file(GLOB command_line CONFIGURE_DEPENDS cli/command_line.cpp cli/completion.cpp
  cli/option_checks.cpp cli/settings.cpp */command/*options.cpp)
set_source_files_properties(${command_line} PROPERTIES UNITY_GROUP command_line)

# The commands of the three uses.
lockstep_library(uses "cli;gate/command;repro/command;lease/command" lockstep::timeline lockstep::gate
  lockstep::lease_known lockstep::history_export)
target_compile_definitions(lockstep_uses PRIVATE LOCKSTEP_VERSION="${PROJECT_VERSION}")
target_link_libraries(lockstep_uses PRIVATE $<BUILD_INTERFACE:CLI11::CLI11>)
lockstep_embed_text(lockstep_uses docs/properties.md repro/command/commands.hpp cli::properties_page)

# The whole program except main(), for programs that test your own service.
lockstep_library(cli "compare/command;history/command;live/command;program" lockstep::uses
  lockstep::live_seeds lockstep::compare lockstep::services_lockstepd lockstep::services_adversary)
target_link_libraries(lockstep_cli PRIVATE $<BUILD_INTERFACE:CLI11::CLI11>)

# Lets an exploration notice when the core reads an empty optional, or past the end of a vector.
if(NOT LOCKSTEP_LTO)
  foreach(name IN ITEMS raft lock client resource server node holder)
    target_compile_definitions(lockstep_${name} PRIVATE _GLIBCXX_ASSERTIONS)
  endforeach()
endif()

lockstep_link_time_optimised(lockstep_base lockstep_sim)
# Most steps of a run happen in these libraries, and many of their calls are short.
if(LOCKSTEP_LTO AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  foreach(name IN ITEMS sim raft lock server services_raft properties world)
    target_compile_options(lockstep_${name} PRIVATE -O3)
  endforeach()
  foreach(name IN ITEMS sim raft lock server properties services_raft)
    target_compile_options(lockstep_${name} PRIVATE --param=max-inline-insns-auto=80
      --param=inline-unit-growth=100 -fno-tree-vectorize)
  endforeach()
  # With that much inlining, g++ 12 wrongly warns about the move of a variant.
  target_compile_options(lockstep_services_raft PRIVATE -Wno-maybe-uninitialized)
endif()

# Optimising instrumented code takes minutes, and these builds hardly run the libraries below.
if(LOCKSTEP_SANITIZE)
  set(cold cli uses compare gate shrink explain timeline repro live adapter lease lease_known
    live_servers live_situations live_drivers live_real live_simulated live_explore live_seeds)
  if(LOCKSTEP_FUZZ)
    list(APPEND cold harness world workloads services_kv services_raft services_redis sim)
  else()
    list(APPEND cold history logs input)
  endif()
  foreach(name IN LISTS cold)
    target_compile_options(lockstep_${name} PRIVATE -O0)
  endforeach()
endif()

# A run spends no time in these libraries, so the everyday build optimises them less.
foreach(name IN ITEMS cli uses compare gate repro shrink explain timeline live adapter lease_known
    plot posix live_servers live_situations live_drivers live_real live_simulated live_explore
    live_seeds scenario)
  target_compile_options(lockstep_${name} PRIVATE ${lockstep_rarely_run})
endforeach()
# These must be fast, but a debugger rarely needs their line numbers.
if(LOCKSTEP_QUICK_BUILD)
  foreach(name IN ITEMS input logs lease history)
    target_compile_options(lockstep_${name} PRIVATE -g0)
  endforeach()
endif()

# The libraries are installed under these names (cmake/install.cmake).
lockstep_umbrella(core lockstep::base lockstep::events lockstep::wire lockstep::raft lockstep::lock
  lockstep::client lockstep::resource lockstep::server lockstep::node lockstep::holder)
lockstep_umbrella(scenarios lockstep::scenario lockstep::world lockstep::services_raft
  lockstep::services_kv lockstep::services_redis lockstep::services_redlock
  lockstep::services_zookeeper lockstep::services_etcd lockstep::services_consul
  lockstep::services_chubby lockstep::services_consumers lockstep::services_none
  lockstep::services_kubernetes lockstep::services_dynamodb lockstep::services_postgres
  lockstep::workloads)

# For programs of release d62095c, whose libraries had another name or contained more.
lockstep_umbrella(data lockstep::logs)
target_link_libraries(lockstep_harness INTERFACE $<INSTALL_INTERFACE:lockstep::repro>)
target_link_libraries(lockstep_history INTERFACE $<INSTALL_INTERFACE:lockstep::logs>)
target_link_libraries(lockstep_compare INTERFACE $<INSTALL_INTERFACE:lockstep::lease>)
target_link_libraries(lockstep_adapter INTERFACE $<INSTALL_INTERFACE:lockstep::gate>)
target_link_libraries(lockstep_lease INTERFACE $<INSTALL_INTERFACE:lockstep::lease_known>)

add_executable(lockstep program/main.cpp)
target_link_libraries(lockstep PRIVATE lockstep::cli)
lockstep_link_time_optimised(lockstep)
if(LOCKSTEP_STATIC)
  target_link_options(lockstep PRIVATE -static)
endif()

include(cmake/live_clients.cmake)
include(raft_kit/raft_kit.cmake)

# <lockstep/lockstep.hpp> for projects that build Lockstep as a part of their own.
file(CONFIGURE OUTPUT include/lockstep/lockstep.hpp CONTENT "#include \"cli/lockstep.hpp\"\n")
target_include_directories(lockstep_cli INTERFACE $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/include>)
# Such projects may also include a header by a path that it had in a release.
if(NOT PROJECT_IS_TOP_LEVEL)
  include(cmake/install_headers.cmake)
  lockstep_write_forwarders(${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR}/forwarding)
  target_include_directories(lockstep_options SYSTEM INTERFACE
    $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/forwarding>)
endif()

if(PROJECT_IS_TOP_LEVEL AND CURL_FOUND)
  add_subdirectory(serve)
endif()

if(LOCKSTEP_INSTALL)
  include(cmake/install.cmake)
endif()
if(LOCKSTEP_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
if(NOT PROJECT_IS_TOP_LEVEL)
  return()
endif()

if(LOCKSTEP_INSTALL)
  include(cmake/packages.cmake)
endif()
lockstep_first_story()
# script/run shows the three uses with this program. Its name is what the printed commands begin with.
add_executable(first_uses program/first/main.cpp)
target_link_libraries(first_uses PRIVATE lockstep::uses)
set_target_properties(first_uses PROPERTIES LOCKSTEP_WITHOUT_MODELS ON OUTPUT_NAME lockstep
  RUNTIME_OUTPUT_DIRECTORY first)
add_subdirectory(bench)
if(LOCKSTEP_FUZZ)
  add_subdirectory(tests/fuzz)
endif()
# Lockstep with two planted services that .ci/run must catch.
add_executable(planted EXCLUDE_FROM_ALL tests/planted/main.cpp)
target_link_libraries(planted PRIVATE lockstep::cli)
