# The test binaries. Their files are compiled together, as most of the time goes into headers.
find_package(Catch2 REQUIRED)
find_package(rapidcheck REQUIRED)

add_library(places STATIC support/places.cpp)
target_link_libraries(places PRIVATE lockstep_options)
target_compile_definitions(places PRIVATE
  LOCKSTEP_SOURCE_DIR="${PROJECT_SOURCE_DIR}"
  LOCKSTEP_BUILD_DIR="${PROJECT_BINARY_DIR}"
  LOCKSTEP_PROGRAM="$<TARGET_FILE:lockstep>"
  LOCKSTEP_CMAKE="${CMAKE_COMMAND}")

# lockstep_tests(NAME SOURCES LINKS...): one binary, and in ctest one entry for each module in it
# (what stands before the colon in the names of its test cases), with one more for any other test.
function(lockstep_tests name sources)
  if(NOT sources)
    return()
  endif()
  set(units ${sources})
  if(LOCKSTEP_UNITY)
    lockstep_unity_files(units ${name} 10 ${sources})
  endif()
  add_executable(${name} ${units} ${PROJECT_SOURCE_DIR}/tests/support/defaults.cpp)
  target_link_libraries(${name} PRIVATE ${ARGN} places Catch2::Catch2WithMain)
  # Optimising the tests takes more time than it saves. The code that they test stays optimised.
  target_compile_options(${name} PRIVATE -O0)
  # The linker keeps the first copy of an inline function, so the optimised libraries come first.
  set(first base events wire raft lock client resource server sim properties scenario audit world
    services_raft services_kv workloads harness)
  if(name STREQUAL "tests_runs")
    list(APPEND first repro explain timeline input logs lease history)
  endif()
  if(name STREQUAL "tests_node")
    set(first base events wire raft lock server node)
  endif()
  list(TRANSFORM first REPLACE "(.+)" "$<TARGET_FILE:lockstep_\\1>")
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
  set(others "")
  foreach(module IN LISTS modules)
    add_test(NAME ${name}.${module} COMMAND ${name} "${module}: *")
    # In one argument all conditions must hold; of several arguments one is enough.
    string(APPEND others "~\"${module}: *\" ")
  endforeach()
  # There may be none, which Catch2 v3 would call a failure.
  if(Catch2_VERSION VERSION_GREATER_EQUAL 3)
    set(if_none --allow-running-no-tests)
  endif()
  add_test(NAME ${name}.others COMMAND ${name} "${others}" ${if_none})
endfunction()

file(GLOB_RECURSE all_sources CONFIGURE_DEPENDS *.cpp)
list(FILTER all_sources EXCLUDE REGEX "/tests/(support|fuzz|planted|core/node|released|serve)/")

set(rapid_sources "")
set(core_sources "")
set(runs_sources "")
set(adapter_sources "")
foreach(source IN LISTS all_sources)
  if(source MATCHES "/tests/rapid/")
    list(APPEND rapid_sources ${source})
  elseif(source MATCHES "/tests/history/(adapter|live)/")
    list(APPEND adapter_sources ${source})
  elseif(source MATCHES "/tests/(core|sim|properties|layout|text|scenarios/workloads)/")
    list(APPEND core_sources ${source})
  else()
    list(APPEND runs_sources ${source})
  endif()
endforeach()

lockstep_tests(tests_core "${core_sources}" lockstep::harness)
# What the generators drive and the hand-written schedules drive, too.
list(APPEND rapid_sources ${PROJECT_SOURCE_DIR}/tests/core/raft/random_cluster.cpp)
lockstep_tests(tests_rapid "${rapid_sources}" lockstep::shrink lockstep::node rapidcheck)
lockstep_tests(tests_runs "${runs_sources}" lockstep::live lockstep::history lockstep::timeline lockstep::gate
  lockstep::compare lockstep_lease_known lockstep::services_lockstepd)
if(TARGET tests_runs)
  add_dependencies(tests_runs lockstep)
endif()

add_test(NAME tests_runs.lease-browser
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/lease/page_browser_test.py)
set_tests_properties(tests_runs.lease-browser PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77
  ENVIRONMENT "LOCKSTEP_BUILD=${PROJECT_BINARY_DIR}")

# A program whose service crashes in a shared library, for cli/crash_test.cpp.
add_library(crashing_library SHARED planted/crashing_library.cpp)
target_compile_features(crashing_library PRIVATE cxx_std_20)
add_executable(crashing planted/crashing.cpp)
target_compile_options(crashing PRIVATE -O0)
target_link_libraries(crashing PRIVATE lockstep::cli crashing_library)
add_dependencies(tests_runs crashing)

file(GLOB node_sources CONFIGURE_DEPENDS core/node/*.cpp)
lockstep_tests(tests_node "${node_sources}" lockstep::node nlohmann_json::nlohmann_json)

lockstep_tests(tests_adapter "${adapter_sources}" lockstep::adapter)
add_dependencies(tests_adapter lockstep)

file(GLOB released_sources CONFIGURE_DEPENDS released/*_test.cpp)
lockstep_tests(tests_released "${released_sources}" lockstep::repro)
add_dependencies(tests_released lockstep)
find_library(LOCKSTEP_YAML yaml-cpp)
if(LOCKSTEP_YAML)
  target_link_libraries(tests_released PRIVATE ${LOCKSTEP_YAML})
endif()

# Tests of lockstepd and lockstepctl, with real processes: one group for each file.
if(TARGET lockstepd)
  add_library(bad_disk MODULE serve/daemon/bad_disk.cpp)
  target_compile_features(bad_disk PRIVATE cxx_std_20)
  file(GLOB_RECURSE serve_tests CONFIGURE_DEPENDS serve/*_test.py released/*_test.py)
  foreach(source IN LISTS serve_tests)
    string(REGEX REPLACE ".*/tests/(.*)_test.py" "\\1" name ${source})
    string(REPLACE "/" "." name tests_${name})
    add_test(NAME ${name} COMMAND /usr/bin/python3 -B ${source})
    set_tests_properties(${name} PROPERTIES TIMEOUT 600 ENVIRONMENT
      "PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/serve;LOCKSTEP_BUILD=${PROJECT_BINARY_DIR}")
  endforeach()
endif()
