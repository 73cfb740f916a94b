cmake_minimum_required(VERSION 4.4)
project(worker LANGUAGES CXX)

set(LOCKSTEP_GIT_URL "" CACHE STRING "Build Lockstep from this repository instead of finding it")
set(LOCKSTEP_GIT_TAG main CACHE STRING "The commit, tag or branch of that repository")
if(LOCKSTEP_GIT_URL)
  include(FetchContent)
  FetchContent_Declare(lockstep GIT_REPOSITORY ${LOCKSTEP_GIT_URL} GIT_TAG ${LOCKSTEP_GIT_TAG})
  FetchContent_MakeAvailable(lockstep)
else()
  find_package(lockstep 0.5 REQUIRED)
endif()
find_package(Catch2 REQUIRED)
find_package(rapidcheck QUIET)

enable_testing()

# These tests call only verify().
add_executable(tests first_test.cpp queue_test.cpp controller_test.cpp upload_test.cpp)
target_link_libraries(tests PRIVATE lockstep::verify Catch2::Catch2WithMain)
add_test(NAME verify COMMAND tests)

# explore() needs the whole simulator. From source, that takes minutes to build.
add_executable(simulated_tests deposit_test.cpp orders_test.cpp)
target_link_libraries(simulated_tests PRIVATE lockstep::testing Catch2::Catch2WithMain)
if(rapidcheck_FOUND)
  target_sources(simulated_tests PRIVATE generated_test.cpp)
  target_link_libraries(simulated_tests PRIVATE rapidcheck)
endif()
add_test(NAME explore COMMAND simulated_tests)

# The gate is a test, too. Name your scenario files here.
if(TARGET lockstep::program AND NOT LOCKSTEP_GIT_URL)
  add_test(NAME gate COMMAND lockstep::program gate pause-past-lease --seeds 10
    --out ${PROJECT_BINARY_DIR}/gate WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
endif()

# For real servers. Lockstep has this target if it was built with libcurl and OpenSSL.
if(TARGET lockstep::lock_client)
  add_executable(deposit deposit.cpp)
  target_link_libraries(deposit PRIVATE lockstep::lock_client)
  add_executable(election election.cpp)
  target_link_libraries(election PRIVATE lockstep::lock_client)
endif()

# The commands need all of Lockstep, so this program is built only on request.
add_executable(orders EXCLUDE_FROM_ALL main.cpp)
target_link_libraries(orders PRIVATE lockstep::testing lockstep::cli)
