# Flags that every target of the project shares.

# Without optimisation, runs take 14 times as long. So a build that names no type and no -O is the
# everyday build. This setting does not reach a project that includes Lockstep.
set(is_everyday OFF)
if(NOT (CMAKE_BUILD_TYPE OR CMAKE_CONFIGURATION_TYPES OR CMAKE_CXX_FLAGS MATCHES "(^| )-O"))
  string(PREPEND CMAKE_CXX_FLAGS "-O1 -g1 ")
  set(is_everyday ON)
endif()
set(LOCKSTEP_QUICK_BUILD "" CACHE STRING
  "ON: spend less time on code that runs rarely. Empty: only if no build type and no -O is given")
if(LOCKSTEP_QUICK_BUILD STREQUAL "")
  set(LOCKSTEP_QUICK_BUILD ${is_everyday})
endif()

add_library(lockstep_options INTERFACE)
target_compile_features(lockstep_options INTERFACE cxx_std_23)
target_include_directories(lockstep_options INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>)
# Programs that use the installed libraries get this option, too, because they need it.
target_compile_options(lockstep_options INTERFACE
  # Without this option, g++ rounds a*b+c only once where the processor can do so, even with
  # -std=c++23. Results then differ between machines.
  -ffp-contract=off)
# These options are only for this build.
set(own_options -Wall -Wextra -Wnon-virtual-dtor -Wold-style-cast -Woverloaded-virtual)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  list(APPEND own_options -Wshadow=local)
  # g++ first collects its garbage at twice ggc-min-heapsize: at 1 GB, or at 2.5 GB if there is room.
  # This makes compiling faster, but the largest units need 2 GB of memory.
  cmake_host_system_information(RESULT memory QUERY TOTAL_PHYSICAL_MEMORY)
  cmake_host_system_information(RESULT cores QUERY NUMBER_OF_LOGICAL_CORES)
  math(EXPR megabytes_per_job "${memory} / (${cores} + 2)")
  if(megabytes_per_job GREATER 2560)
    list(APPEND own_options --param=ggc-min-heapsize=1250000)
  elseif(megabytes_per_job GREATER 1024)
    list(APPEND own_options --param=ggc-min-heapsize=500000)
  endif()
endif()
if(LOCKSTEP_WERROR)
  list(APPEND own_options -Werror)
endif()
if(LOCKSTEP_QUICK_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # Each of these warnings needs an analysis of its own, so they are left to the other presets.
  foreach(warning IN ITEMS array-bounds dangling-pointer format-overflow format-truncation
      infinite-recursion maybe-uninitialized misleading-indentation mismatched-new-delete nonnull
      restrict sequence-point stringop-overflow stringop-overread uninitialized use-after-free)
    list(APPEND own_options -Wno-${warning})
  endforeach()
  list(APPEND own_options -ffold-simple-inlines)  # no functions for std::move, even with -O0
endif()

# This linker is twice as fast as the usual one, and the tests link two dozen programs.
if(LOCKSTEP_QUICK_BUILD AND PROJECT_IS_TOP_LEVEL)
  include(CheckLinkerFlag)
  check_linker_flag(CXX -fuse-ld=gold LOCKSTEP_LINKS_WITH_GOLD)
  if(LOCKSTEP_LINKS_WITH_GOLD)
    add_link_options(-fuse-ld=gold)
  endif()
endif()

# Programs that need some shared libraries must still start on a system with an older libstdc++.
if(LOCKSTEP_STATIC)
  add_link_options(-static-libstdc++ -static-libgcc)
endif()

# Makes file names in messages start at the root of the checkout.
list(APPEND own_options -fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=)
find_program(LOCKSTEP_CCACHE ccache)
if(LOCKSTEP_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # With a base directory, ccache gives the compiler relative paths. So another checkout on the same
  # machine can reuse the objects. Debuggers find the sources from the root of the checkout.
  # Without the name of the build folder in its hash, presets share the objects with equal options.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1
    CCACHE_SLOPPINESS=pch_defines,time_macros ${LOCKSTEP_CCACHE})
  file(RELATIVE_PATH to_sources ${PROJECT_BINARY_DIR} ${PROJECT_SOURCE_DIR})
  string(REGEX REPLACE "/$" "" to_sources "${to_sources}")
  list(APPEND own_options -fmacro-prefix-map=${to_sources}/=
    -fdebug-prefix-map=${PROJECT_SOURCE_DIR}=.)
endif()
# A project that builds Lockstep as a part of its own must not get these options for its code, nor
# warnings about Lockstep's code.
if(NOT PROJECT_IS_TOP_LEVEL)
  list(FILTER own_options EXCLUDE REGEX "^-W")
  list(APPEND own_options -w)
  # Without optimisation, a test of a few hundred seeds would take minutes.
  if(NOT CMAKE_CXX_FLAGS MATCHES "-O")
    list(APPEND own_options $<$<CONFIG:Debug>:-O1>)
  endif()
  target_include_directories(lockstep_options SYSTEM INTERFACE
    $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>)
  add_compile_options(${own_options})
else()
  target_compile_options(lockstep_options INTERFACE "$<BUILD_INTERFACE:${own_options}>")
endif()

set(LOCKSTEP_SANITIZE "" CACHE STRING "Sanitizers to build with, as for -fsanitize=")
if(LOCKSTEP_SANITIZE)
  target_compile_options(lockstep_options INTERFACE
    -fsanitize=${LOCKSTEP_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  target_link_options(lockstep_options INTERFACE -fsanitize=${LOCKSTEP_SANITIZE})
endif()

if(LOCKSTEP_FUZZ)  # shows libFuzzer which code an input reaches
  target_compile_options(lockstep_options INTERFACE -fsanitize=fuzzer-no-link)
endif()
