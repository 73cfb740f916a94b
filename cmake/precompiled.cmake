# Each unit of the everyday build would spend a second or two on the same headers, so they are
# precompiled. CMake's own precompiled headers need equal options in all targets, and have absolute
# paths that keep ccache from sharing objects between checkouts.
#
# These headers hide missing #include lines, which the lint and the other presets find.

# lockstep_precompile(NAME [OPTIONS ...] [LINKS ...]): precompiles cmake/precompiled/NAME.hpp.
# g++ uses the result only with the same -O. As the "object" of a library, the header gets all
# options and include folders that other units get.
function(lockstep_precompile name)
  cmake_parse_arguments(PARSE_ARGV 1 given "" "" "OPTIONS;LINKS")
  set(header ${PROJECT_BINARY_DIR}/precompiled/${name}.hpp)
  file(CONFIGURE OUTPUT ${header} CONTENT "#include \"cmake/precompiled/${name}.hpp\"\n")
  set_source_files_properties(${header} PROPERTIES LANGUAGE CXX HEADER_FILE_ONLY OFF)
  set(target lockstep_precompile_${name})
  add_library(${target} OBJECT EXCLUDE_FROM_ALL ${header})
  target_link_libraries(${target} PRIVATE lockstep_options ${fmt_library} ${given_LINKS})
  target_compile_options(${target} PRIVATE ${given_OPTIONS} "SHELL:-x c++-header")
  # g++ recognises a header with `#pragma once` by its bytes. So ccache must not take an old result
  # after the change of a comment, as it would if it compared the preprocessed text.
  # Unless ccache knows that the compiler is g++, it also demands equal times of the files, and so
  # no other checkout gets the result.
  if(CMAKE_CXX_COMPILER_LAUNCHER)
    set_property(TARGET ${target} PROPERTY CXX_COMPILER_LAUNCHER
      env CCACHE_DEPEND=1 CCACHE_COMPILERTYPE=gcc ${CMAKE_CXX_COMPILER_LAUNCHER})
  endif()
  add_custom_command(OUTPUT ${header}.gch DEPENDS ${target} $<TARGET_OBJECTS:${target}>
    COMMAND ${CMAKE_COMMAND} -E create_symlink $<TARGET_OBJECTS:${target}> ${header}.gch
    COMMENT "Precompiled ${name}.hpp" VERBATIM)
  add_custom_target(lockstep_precompiled_${name} DEPENDS ${header}.gch)
endfunction()

# lockstep_use_precompiled(TARGET NAME): does nothing in a build without precompiled headers.
function(lockstep_use_precompiled target name)
  if(NOT TARGET lockstep_precompiled_${name})
    return()
  endif()
  set(header ${PROJECT_BINARY_DIR}/precompiled/${name}.hpp)
  add_dependencies(${target} lockstep_precompiled_${name})
  target_compile_options(${target} PRIVATE "SHELL:-include \"${header}\"" -fpch-preprocess)
  get_target_property(sources ${target} SOURCES)
  list(FILTER sources INCLUDE REGEX "\\.cpp$")
  set_property(SOURCE ${sources} APPEND PROPERTY OBJECT_DEPENDS ${header}.gch)
endfunction()

if(LOCKSTEP_QUICK_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  lockstep_precompile(hot)
  lockstep_precompile(cold OPTIONS ${lockstep_rarely_run} LINKS nlohmann_json::nlohmann_json)
  if(LOCKSTEP_TESTS)
    lockstep_precompile(tests OPTIONS -O0 -g0 -DCATCH_CONFIG_FAST_COMPILE
      LINKS nlohmann_json::nlohmann_json Catch2::Catch2WithMain)
  endif()
endif()
