# Finds all libraries. A missing one stops only the parts that need it.
# script/bootstrap and environment.yml name their packages.
include(${CMAKE_CURRENT_LIST_DIR}/plain_library.cmake)

if((CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16) OR
   (CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22))
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} has version ${CMAKE_CXX_COMPILER_VERSION}. "
    "Lockstep needs g++ 16 or clang 22, or a later one.")
endif()

# conda's compiler has its own system headers, and cannot use the libraries of the machine.
if(NOT CMAKE_CROSSCOMPILING AND NOT /usr/include IN_LIST CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES)
  list(APPEND CMAKE_SYSTEM_IGNORE_PATH /usr/include)
  set(CMAKE_DISABLE_FIND_PACKAGE_PkgConfig ON)
endif()

# lockstep_needs(PART TARGET NAME): if TARGET does not exist, adds NAME to lockstep_missing_PART.
# A stand-in then takes the target's place, and stops the build of whatever links it.
function(lockstep_needs part target name)
  if(TARGET ${target})
    return()
  endif()
  set(lockstep_missing_${part} ${lockstep_missing_${part}} "${name}" PARENT_SCOPE)
  string(MAKE_C_IDENTIFIER lockstep_needs_${target} stop)
  add_custom_target(${stop} VERBATIM
    COMMAND ${CMAKE_COMMAND} -E echo
      "error: this part of Lockstep needs ${name}. Install it, and run cmake again."
    COMMAND ${CMAKE_COMMAND} -E false)
  add_library(${target} INTERFACE IMPORTED)
  add_dependencies(${target} ${stop})
endfunction()

# lockstep_demand(PART...): stops CMake if these parts lack a library, and names all of them.
function(lockstep_demand)
  set(missing "")
  foreach(part IN LISTS ARGN)
    list(APPEND missing ${lockstep_missing_${part}})
  endforeach()
  if(missing)
    list(JOIN missing ", " missing)
    message(FATAL_ERROR "These libraries were not found:\n  ${missing}\n"
      "Install them, or add their folder to CMAKE_PREFIX_PATH. script/run installs them with apt "
      "or conda.")
  endif()
endfunction()

# `lockstep live` has clients of real services. Without one, the command says what to install. These
# and the server's libraries are shared in every build, so that OpenSSL gets the system's updates.
if(NOT CMAKE_CROSSCOMPILING)
  find_package(CURL QUIET)
  find_package(OpenSSL 3 QUIET)
  lockstep_find_plain(zookeeper zookeeper/zookeeper.h zookeeper_mt)
  lockstep_find_plain(event event2/event.h event_core)
  lockstep_find_plain(prometheus prometheus/registry.h prometheus-cpp-core)
endif()
lockstep_needs(serve event::event libevent)
lockstep_needs(serve prometheus::prometheus prometheus-cpp)
if(NOT (CURL_FOUND AND OpenSSL_FOUND))
  list(APPEND lockstep_missing_serve "libcurl with OpenSSL 3")
endif()

if(LOCKSTEP_STATIC)
  set(CMAKE_FIND_LIBRARY_SUFFIXES .a)
  set(Boost_USE_STATIC_LIBS ON)
endif()
if(NOT CMAKE_CROSSCOMPILING)
  # A static build takes the static hiredis, because the shared one has another name in each Debian.
  lockstep_find_plain(hiredis hiredis/hiredis.h hiredis)
  lockstep_find_plain(seccomp seccomp.h seccomp)
  # Without libbson, stories show only the name and the collection of a command to MongoDB.
  if(LOCKSTEP_STATIC)
    lockstep_find_plain(bson bson/bson.h bson-static-1.0 libbson-1.0)
  else()
    lockstep_find_plain(bson bson/bson.h bson-1.0 libbson-1.0)
  endif()
endif()

find_package(Threads REQUIRED)
# A project that includes Lockstep may have built its own fmt.
if(NOT TARGET fmt::fmt)
  find_package(fmt 8 QUIET)
endif()
lockstep_needs(program fmt::fmt "fmt 8 or later")
lockstep_find_plain(xxhash xxhash.h xxhash)
lockstep_needs(program xxhash::xxhash xxHash)
find_package(Boost 1.74 CONFIG QUIET COMPONENTS context)
lockstep_needs(program Boost::context "Boost.Context 1.74 or later")
lockstep_needs(program Boost::headers "the headers of Boost")
find_package(nlohmann_json QUIET)
lockstep_needs(program nlohmann_json::nlohmann_json nlohmann_json)
find_package(toml11 QUIET)
lockstep_needs(program toml11::toml11 toml11)
find_package(ZLIB QUIET)
lockstep_needs(program ZLIB::ZLIB zlib)
find_package(CLI11 QUIET)
lockstep_needs(program CLI11::CLI11 CLI11)
lockstep_find_plain(pcre2 pcre2.h pcre2-8)
lockstep_needs(program pcre2::pcre2 PCRE2)

# Debian builds simdjson with libstdc++, and Debian 12 has no static library. Builds that cannot
# link it compile its source (cmake/simdjson.cmake).
set(LOCKSTEP_SIMDJSON_SOURCE "" CACHE PATH "A folder with simdjson.h and simdjson.cpp to compile")
set(simdjson_target simdjson::simdjson)
if(LOCKSTEP_SIMDJSON_SOURCE OR CMAKE_CROSSCOMPILING OR CMAKE_CXX_FLAGS MATCHES "-stdlib=libc")
  set(simdjson_target "")
else()
  # Its package accepts only the very version that is asked for.
  find_package(simdjson CONFIG QUIET)
  if(NOT LOCKSTEP_STATIC)
    lockstep_needs(program simdjson::simdjson simdjson)
  elseif(TARGET simdjson::simdjson_static)
    set(simdjson_target simdjson::simdjson_static)
  else()
    set(simdjson_target "")
  endif()
endif()

if(LOCKSTEP_TESTS)
  find_package(Catch2 QUIET)
  lockstep_needs(tests Catch2::Catch2WithMain Catch2)
  find_package(rapidcheck QUIET)
  lockstep_needs(tests rapidcheck RapidCheck)
endif()
