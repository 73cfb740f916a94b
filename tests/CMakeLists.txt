# The test binaries. Their files are compiled together, as most of the time goes into headers.
find_package(Catch2 REQUIRED)
find_package(rapidcheck REQUIRED)

add_library(test_defaults OBJECT support/defaults.cpp)
add_library(places STATIC support/places.cpp)
target_link_libraries(places PRIVATE lockstep_options)
target_compile_definitions(places PRIVATE
  LOCKSTEP_SOURCE_DIR="${PROJECT_SOURCE_DIR}"
  LOCKSTEP_BUILD_DIR="${PROJECT_BINARY_DIR}"
  LOCKSTEP_PROGRAM="$<TARGET_FILE:lockstep>"
  LOCKSTEP_CMAKE="${CMAKE_COMMAND}")

# lockstep_tests(NAME SOURCES LINKS...): one binary, and in ctest one entry for each module in it
# (what stands before the colon in the names of its test cases), with one more for any other test.
# Cases with the tag [long] form the entry NAME.long, which script/test runs only if asked.
# The name of each entry begins with the target that builds all that it needs: script/test relies on
# that.
function(lockstep_tests name sources)
  list(REMOVE_ITEM sources "")
  if(NOT sources)
    return()
  endif()
  set(units ${sources})
  if(LOCKSTEP_UNITY)
    lockstep_unity_files(units ${name} 60 ${sources})
  endif()
  add_executable(${name} ${units} $<TARGET_OBJECTS:test_defaults>)
  target_link_libraries(${name} PRIVATE ${ARGN} places Catch2::Catch2WithMain)
  # Optimising the tests takes more time than it saves. The code that they test stays optimised.
  target_compile_options(${name} PRIVATE -O0 $<$<BOOL:${LOCKSTEP_QUICK_BUILD}>:-g0>)
  # With this, an exception in a CHECK ends its test case, and each CHECK needs no try block.
  target_compile_definitions(${name} PRIVATE CATCH_CONFIG_FAST_COMPILE)
  lockstep_use_precompiled(${name} tests)
  # The linker keeps the first copy of an inline function, so the optimised libraries come first.
  list(TRANSFORM hot_libraries REPLACE "(.+)" "$<TARGET_FILE:lockstep_\\1>" OUTPUT_VARIABLE first)
  target_link_options(${name} PRIVATE -Wl,--whole-archive ${first} -Wl,--no-whole-archive)

  set(modules "")
  foreach(source IN LISTS sources)
    file(STRINGS ${source} cases REGEX "TEST_CASE\\(\"[a-z0-9-]+: ")
    foreach(case IN LISTS cases)
      string(REGEX REPLACE ".*TEST_CASE\\(\"([a-z0-9-]+): .*" "\\1" module "${case}")
      list(APPEND modules ${module})
    endforeach()
  endforeach()
  list(REMOVE_DUPLICATES modules)
  # A group may be empty, which Catch2 v3 would call a failure.
  if(Catch2_VERSION VERSION_GREATER_EQUAL 3)
    set(if_none --allow-running-no-tests)
  endif()
  set(others "")
  foreach(module IN LISTS modules)
    add_test(NAME ${name}.${module} COMMAND ${name} "\"${module}: *\" ~[long]" ${if_none})
    # In one argument all conditions must hold; of several arguments one is enough.
    string(APPEND others "~\"${module}: *\" ")
  endforeach()
  add_test(NAME ${name}.others COMMAND ${name} "${others}~[long]" ${if_none})
  add_test(NAME ${name}.long COMMAND ${name} "[long]" ${if_none})
endfunction()

file(GLOB_RECURSE all_sources CONFIGURE_DEPENDS *.cpp)
list(FILTER all_sources EXCLUDE REGEX
  "/tests/(bench|support|fuzz|manual|planted|released|serve|raft_kit|sandbox)/")

# take_sources(VARIABLE FOLDERS): moves the sources in these folders from all_sources to VARIABLE.
macro(take_sources variable folders)
  set(${variable} ${all_sources})
  list(FILTER ${variable} INCLUDE REGEX "/tests/(${folders})/")
  list(FILTER all_sources EXCLUDE REGEX "/tests/(${folders})/")
endmacro()

set(hot_libraries base)
include(sandbox/tests.cmake)

set(hot_libraries base events wire raft lock server node)
take_sources(node_sources "core/node")
lockstep_tests(tests_node "${node_sources}" lockstep::node nlohmann_json::nlohmann_json)

set(hot_libraries base events wire raft lock client resource server sim properties scenario audit
  world services_raft services_kv workloads one_run)
take_sources(core_sources "core")
take_sources(sim_sources "sim|layout|text|scenarios/workloads")
take_sources(properties_sources "properties")
# These are compiled apart from the rest of their binary, which would need too much memory.
foreach(part IN ITEMS sim properties)
  set_source_files_properties(${${part}_sources} PROPERTIES UNITY_GROUP ${part})
endforeach()
lockstep_tests(tests_core "${core_sources};${sim_sources};${properties_sources}" lockstep::harness
  lockstep::holder)
take_sources(rapid_sources "rapid")
lockstep_tests(tests_rapid "${rapid_sources}" lockstep::shrink lockstep::node rapidcheck)

# tool_tests(NAME FOLDERS LIBRARIES...): the tests of a tool. They link only its libraries, and may
# start the program.
function(tool_tests name folders)
  take_sources(sources "${folders}")
  list(APPEND hot_libraries ${ARGN})
  list(TRANSFORM ARGN PREPEND lockstep::)
  lockstep_tests(tests_${name} "${sources}" ${ARGN})
  add_dependencies(tests_${name} lockstep)
  return(PROPAGATE all_sources)
endfunction()
tool_tests(repro repro explain shrink timeline)
tool_tests(gate gate gate)
tool_tests(testing testing testing)
target_link_libraries(tests_testing PRIVATE rapidcheck)
tool_tests(lease lease input logs lease lease_known)
# One test holds the advice of `lease` against the models of `compare`.
tool_tests(compare compare compare lease)
tool_tests(history "history|input" input history)
foreach(part IN ITEMS simulated explore seeds own)
  file(GLOB sources CONFIGURE_DEPENDS live/${part}/*.cpp)
  set_source_files_properties(${sources} PROPERTIES UNITY_GROUP ${part})
endforeach()
tool_tests(simulate "live/(simulated|explore|seeds)" live_seeds)
if(TARGET lockstepd)
  add_dependencies(tests_simulate lockstepd lockstepctl)
endif()
tool_tests(adapter live adapter)
tool_tests(cli "cli|guest|mutants" shrink timeline services_lockstepd)
# All other tests are about whole runs.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS scenarios/*.cpp)
set_source_files_properties(${sources} PROPERTIES UNITY_GROUP scenarios)
tool_tests(runs "[a-z_]+" gate services_lockstepd)

add_test(NAME tests_lease.browser
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/lease/page_browser_test.py)
set_tests_properties(tests_lease.browser PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77
  ENVIRONMENT "LOCKSTEP_BUILD=${PROJECT_BINARY_DIR}")

if(CMAKE_GENERATOR STREQUAL "Ninja" AND PROJECT_IS_TOP_LEVEL)
  add_test(NAME story.without-models COMMAND ${CMAKE_MAKE_PROGRAM} -C ${PROJECT_BINARY_DIR} -t commands story)
  set_tests_properties(story.without-models PROPERTIES
    FAIL_REGULAR_EXPRESSION "lockstep_(services_kv|services_lockstepd|harness)\\.dir")
  add_test(NAME first_uses.without-other-tools
    COMMAND ${CMAKE_MAKE_PROGRAM} -C ${PROJECT_BINARY_DIR} -t commands first_uses)
  set_tests_properties(first_uses.without-other-tools PROPERTIES
    FAIL_REGULAR_EXPRESSION "lockstep_(models|services_lockstepd|history|live|sandbox|compare)\\.dir")
  add_test(NAME first_uses.gates-its-own-service COMMAND first_uses gate chaos --seeds 2 --corpus 1)
  add_test(NAME first_uses.refuses-the-catalogue COMMAND first_uses gate)
  set_tests_properties(first_uses.refuses-the-catalogue PROPERTIES
    PASS_REGULAR_EXPRESSION "the services of this program are raft")
endif()

# A program whose service crashes in a shared library, for cli/crash_test.cpp.
add_library(crashing_library SHARED planted/crashing_library.cpp)
target_compile_features(crashing_library PRIVATE cxx_std_20)
add_executable(crashing planted/crashing.cpp)
target_compile_options(crashing PRIVATE -O0)
target_link_libraries(crashing PRIVATE lockstep::cli crashing_library)
add_dependencies(tests_cli crashing)

# A user's program with a worker of its own, for testing/program_test.cpp.
add_executable(own_worker planted/own_worker.cpp)
target_compile_options(own_worker PRIVATE -O0 -g)
target_link_libraries(own_worker PRIVATE lockstep::testing lockstep::cli)
add_dependencies(tests_testing own_worker)

include(raft_kit/tests.cmake)
include(manual/tests.cmake)

file(GLOB released_sources CONFIGURE_DEPENDS released/*_test.cpp)
lockstep_tests(tests_released "${released_sources}" lockstep::repro lockstep::services_lockstepd)
add_dependencies(tests_released lockstep)
find_library(LOCKSTEP_YAML yaml-cpp)
if(LOCKSTEP_YAML)
  target_link_libraries(tests_released PRIVATE ${LOCKSTEP_YAML})
endif()

# Tests of lockstepd and lockstepctl, with real processes: one group for each file.
if(TARGET lockstepd)
  add_library(bad_disk MODULE serve/daemon/bad_disk.cpp)
  target_compile_features(bad_disk PRIVATE cxx_std_20)
  add_library(slow_names MODULE serve/slow_names.cpp)
  target_compile_features(slow_names PRIVATE cxx_std_20)
  add_custom_target(tests_serve)
  add_dependencies(tests_serve slow_names)
  add_dependencies(tests_serve lockstep lockstepd lockstepctl bad_disk)
  foreach(source IN ITEMS tests/serve/client_cases examples/adapters/lockstepd_client
      examples/worker/deposit examples/worker/election)
    cmake_path(GET source FILENAME program)
    add_executable(${program} ${PROJECT_SOURCE_DIR}/${source}.cpp)
    target_link_libraries(${program} PRIVATE lockstep::lock_client)
    target_compile_options(${program} PRIVATE -O0)
    add_dependencies(tests_serve ${program})
  endforeach()
  target_link_libraries(client_cases PRIVATE Catch2::Catch2WithMain)
  file(GLOB_RECURSE serve_tests CONFIGURE_DEPENDS serve/*_test.py released/*_test.py)
  foreach(source IN LISTS serve_tests)
    string(REGEX REPLACE ".*/tests/(.*)_test.py" "\\1" name ${source})
    string(REGEX REPLACE "^serve/" "" name ${name})
    string(REPLACE "/" "." name tests_serve.${name})
    add_test(NAME ${name} COMMAND /usr/bin/python3 -B ${source} -v)
    set_tests_properties(${name} PROPERTIES TIMEOUT 600 ENVIRONMENT
      "PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/serve;LOCKSTEP_BUILD=${PROJECT_BINARY_DIR}")
  endforeach()
endif()
