# Each unit of the everyday build would spend a second or two on the same headers, so they are
# precompiled. CMake's own precompiled headers need equal options in all targets, and have absolute
# paths that keep ccache from sharing objects between presets.
#
# These headers hide missing #include lines, which the other presets find. No planted bug may be in
# one of them, because script/mutants would not replace the precompiled copy.

# lockstep_precompile(NAME HEADERS... OPTIONS ...): g++ uses the result only with the same -O.
function(lockstep_precompile name)
  cmake_parse_arguments(PARSE_ARGV 1 given "" "" OPTIONS)
  set(header ${PROJECT_BINARY_DIR}/precompiled/${name}.hpp)
  list(TRANSFORM given_UNPARSED_ARGUMENTS REPLACE "(.+)" "#include <\\1>\n")
  string(JOIN "" includes ${given_UNPARSED_ARGUMENTS})
  file(CONFIGURE OUTPUT ${header} CONTENT "${includes}" @ONLY)
  separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS}")
  set(fmt_macros $<TARGET_PROPERTY:${fmt_library},INTERFACE_COMPILE_DEFINITIONS>)
  add_custom_command(OUTPUT ${header}.gch
    COMMAND ${CMAKE_CXX_COMPILER_LAUNCHER} ${CMAKE_CXX_COMPILER} ${flags} ${given_OPTIONS} -std=c++20
      $<TARGET_PROPERTY:lockstep_options,INTERFACE_COMPILE_OPTIONS> -I${PROJECT_SOURCE_DIR}
      $<$<BOOL:${fmt_macros}>:-D$<JOIN:${fmt_macros},$<SEMICOLON>-D>>
      -MD -MF ${header}.d -x c++-header -c ${header} -o ${header}.gch
    DEPENDS ${header} DEPFILE ${header}.d WORKING_DIRECTORY ${PROJECT_BINARY_DIR}
    COMMENT "Precompiling ${name}.hpp" COMMAND_EXPAND_LISTS VERBATIM)
  add_custom_target(precompiled_${name} DEPENDS ${header}.gch)
endfunction()

# lockstep_use_precompiled(TARGET NAME): does nothing in a build without precompiled headers.
function(lockstep_use_precompiled target name)
  if(NOT TARGET precompiled_${name})
    return()
  endif()
  set(header ${PROJECT_BINARY_DIR}/precompiled/${name}.hpp)
  add_dependencies(${target} precompiled_${name})
  target_compile_options(${target} PRIVATE "SHELL:-include \"${header}\"" -fpch-preprocess)
  get_target_property(sources ${target} SOURCES)
  list(FILTER sources INCLUDE REGEX "\\.cpp$")
  set_property(SOURCE ${sources} APPEND PROPERTY OBJECT_DEPENDS ${header}.gch)
endfunction()

if(LOCKSTEP_QUICK_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  set(everywhere algorithm array chrono deque filesystem functional map memory optional set span
    string unordered_map variant vector fmt/core.h core/base/codec.hpp core/base/flat_map.hpp
    core/events/event.hpp sim/world.hpp)
  lockstep_precompile(libraries ${everywhere})
  lockstep_precompile(tests ${everywhere} fstream sstream nlohmann/json.hpp tests/support/catch.hpp
    OPTIONS -O0 -g0 -DCATCH_CONFIG_FAST_COMPILE)
endif()
