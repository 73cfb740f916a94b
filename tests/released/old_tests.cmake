# Adds the tests of earlier releases to a build of any release. old_tests.py passes this file as
# CMAKE_PROJECT_lockstep_INCLUDE, so the libraries get their usual options, and ccache knows them.
# Each folder in OLD_TESTS has the `tests` and `examples` of one release. The target `old_tests`
# builds their programs into its folder `programs`.

function(old_program root folder output)
  string(MD5 prefix ${root})
  set(target old_${prefix}_${output})
  cmake_parse_arguments(PARSE_ARGV 3 given "" "" "SOURCES;LINKS")
  list(TRANSFORM given_SOURCES PREPEND ${root}/)
  if(output STREQUAL slow_names)
    add_library(${target} MODULE ${given_SOURCES})
  else()
    add_executable(${target} ${given_SOURCES})
  endif()
  target_include_directories(${target} BEFORE PRIVATE ${root})
  target_compile_features(${target} PRIVATE cxx_std_20)
  target_compile_options(${target} PRIVATE -O0 -g0)
  target_compile_definitions(${target} PRIVATE LOCKSTEP_SOURCE_DIR="${root}" LOCKSTEP_BUILD_DIR=""
    LOCKSTEP_PROGRAM="" LOCKSTEP_CMAKE="")
  if(output STREQUAL "workers")
    # The releases precompiled Catch2. It must come first, or verify() does not know the test's name.
    target_compile_options(${target} PRIVATE -include ${root}/tests/support/catch.hpp)
  endif()
  target_link_libraries(${target} PRIVATE ${given_LINKS})
  set_target_properties(${target} PROPERTIES OUTPUT_NAME ${output} UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0
    RUNTIME_OUTPUT_DIRECTORY ${root}/${folder} LIBRARY_OUTPUT_DIRECTORY ${root}/${folder})
  add_dependencies(old_tests ${target})
endfunction()

function(add_old_tests)
  add_custom_target(old_tests)
  add_dependencies(old_tests lockstepd lockstepctl)
  foreach(root IN LISTS OLD_TESTS)
    file(GLOB workers RELATIVE ${root} ${root}/tests/testing/*_test.cpp)
    # These two test the insides of the search, and the command line.
    list(FILTER workers EXCLUDE REGEX "/(pruning|program)_test.cpp$")
    old_program(${root} programs workers
      SOURCES ${workers} tests/support/defaults.cpp tests/support/places.cpp
      LINKS lockstep::testing rapidcheck Catch2::Catch2WithMain)
    old_program(${root} programs/tests client_cases
      SOURCES tests/serve/client_cases.cpp tests/serve/client_trouble_cases.cpp
      LINKS lockstep::lock_client Catch2::Catch2WithMain)
    foreach(source IN ITEMS tests/serve/holder_probe tests/serve/slow_names examples/worker/deposit
        examples/worker/election)
      cmake_path(GET source FILENAME name)
      if(name STREQUAL slow_names)
        old_program(${root} programs/tests ${name} SOURCES ${source}.cpp)
      elseif(EXISTS ${root}/${source}.cpp)
        old_program(${root} programs/tests ${name} SOURCES ${source}.cpp LINKS lockstep::lock_client)
      endif()
    endforeach()
  endforeach()
endfunction()
cmake_language(DEFER CALL add_old_tests)
