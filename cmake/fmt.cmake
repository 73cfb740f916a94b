# Sets fmt_library to what code with fmt must link.
#
# The installed fmt is shared, and is built with libstdc++. Static builds and those with libc++
# compile its headers instead. They do so in one file, because it takes ten seconds.
option(LOCKSTEP_FMT_HEADER_ONLY "Use fmt as headers alone" OFF)
set(fmt_library fmt::fmt)
if(NOT LOCKSTEP_FMT_HEADER_ONLY)
  return()
endif()

file(CONFIGURE OUTPUT generated/fmt.cpp CONTENT [[
#define FMT_API __attribute__((used))
#include <fmt/format.h>
]])
add_library(lockstep_fmt STATIC ${PROJECT_BINARY_DIR}/generated/fmt.cpp)
target_compile_options(lockstep_fmt PRIVATE -w)
target_link_libraries(lockstep_fmt PRIVATE lockstep_options $<BUILD_INTERFACE:fmt::fmt-header-only>)
target_include_directories(lockstep_fmt SYSTEM INTERFACE
  $<BUILD_INTERFACE:$<TARGET_PROPERTY:fmt::fmt-header-only,INTERFACE_INCLUDE_DIRECTORIES>>)
# A user's code may need more of fmt than this file has.
target_link_libraries(lockstep_fmt INTERFACE $<INSTALL_INTERFACE:fmt::fmt-header-only>)
lockstep_export(fmt)
set(fmt_library lockstep::fmt)
