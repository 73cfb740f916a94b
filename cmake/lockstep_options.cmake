# Flags that every target of the project shares.
add_library(lockstep_options INTERFACE)
target_compile_features(lockstep_options INTERFACE cxx_std_20)
target_include_directories(lockstep_options INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>)
# Programs that use the installed libraries get this option, too, because they need it.
target_compile_options(lockstep_options INTERFACE
  # Without this option, g++ rounds a*b+c only once where the processor can do so, even with
  # -std=c++20. Results then differ between machines.
  -ffp-contract=off)
# These options are only for this build.
set(own_options -Wall -Wextra -Wnon-virtual-dtor -Wold-style-cast -Woverloaded-virtual)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  list(APPEND own_options -Wshadow=local)
  # Lets g++ collect its garbage only above 500 MB. This makes compiling an eighth faster, but each
  # running compiler needs a gigabyte of memory.
  cmake_host_system_information(RESULT memory QUERY TOTAL_PHYSICAL_MEMORY)
  cmake_host_system_information(RESULT cores QUERY NUMBER_OF_LOGICAL_CORES)
  math(EXPR needed "1024 * (${cores} + 2)")
  if(memory GREATER needed)
    list(APPEND own_options --param=ggc-min-heapsize=500000)
  endif()
endif()
if(DEFINED ENV{CI})
  list(APPEND own_options -Werror)
endif()
if(LOCKSTEP_QUICK_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # Each of these warnings needs an analysis of its own, so they are left to the other presets.
  foreach(warning IN ITEMS array-bounds dangling-pointer format-overflow format-truncation
      infinite-recursion maybe-uninitialized misleading-indentation mismatched-new-delete nonnull
      restrict sequence-point stringop-overflow stringop-overread uninitialized use-after-free)
    list(APPEND own_options -Wno-${warning})
  endforeach()
  if(CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 12)
    list(APPEND own_options -ffold-simple-inlines)  # no functions for std::move, even with -O0
  endif()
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

# lockstep_export(NAME): gives the target lockstep_NAME the name lockstep::NAME, in this build and
# when installed.
function(lockstep_export name)
  add_library(lockstep::${name} ALIAS lockstep_${name})
  set_target_properties(lockstep_${name} PROPERTIES EXPORT_NAME ${name})
  set_property(GLOBAL APPEND PROPERTY LOCKSTEP_LIBRARIES lockstep_${name})
endfunction()

# lockstep_umbrella(NAME LINKS...): makes one target that links several libraries.
function(lockstep_umbrella name)
  add_library(lockstep_${name} INTERFACE)
  target_link_libraries(lockstep_${name} INTERFACE ${ARGN})
  lockstep_export(${name})
endfunction()

# The headers of a file take longer to compile than the file itself. So the files of a folder are
# compiled together. Names in their unnamed namespaces must therefore differ. script/mutants needs
# the core compiled file by file, because it replaces single objects.
option(LOCKSTEP_UNITY "Compile the files of a folder together, except in core/" ON)
option(LOCKSTEP_UNITY_CORE "The same in core/; script/mutants cannot use such a build" OFF)

# lockstep_unity_files(VARIABLE NAME MAX_FILES SOURCES...): sets VARIABLE to generated files. Each
# includes up to MAX_FILES of the sources. Sources with the same UNITY_GROUP share one file. CMake's
# own unity builds name the sources by absolute paths, which ccache could not match with another
# checkout.
function(lockstep_unity_files variable name max_files)
  set(groups "")
  set(others "")
  foreach(source IN LISTS ARGN)
    get_source_file_property(group ${source} UNITY_GROUP)
    if(group)
      list(APPEND groups ${group})
      list(APPEND in_${group} ${source})
    else()
      list(APPEND others ${source})
    endif()
  endforeach()
  list(LENGTH others count)
  math(EXPR files "(${count} + ${max_files} - 1) / ${max_files}")
  set(place 0)
  foreach(source IN LISTS others)
    math(EXPR group "${place} * ${files} / ${count} + 1")
    math(EXPR place "${place} + 1")
    list(APPEND groups ${group})
    list(APPEND in_${group} ${source})
  endforeach()
  list(REMOVE_DUPLICATES groups)
  set(outputs "")
  foreach(group IN LISTS groups)
    set(includes "")
    foreach(source IN LISTS in_${group})
      file(RELATIVE_PATH path ${PROJECT_SOURCE_DIR} ${source})
      string(APPEND includes "#include \"${path}\"\n")
    endforeach()
    set(output ${PROJECT_BINARY_DIR}/unity/${name}_${group}.cpp)
    file(CONFIGURE OUTPUT ${output} CONTENT "${includes}" @ONLY)
    list(APPEND outputs ${output})
  endforeach()
  set(${variable} ${outputs} PARENT_SCOPE)
endfunction()

# lockstep_library(NAME FOLDERS LINKS...): makes one target of all sources directly in FOLDERS. Leaves
# out main.cpp, which belongs to a program. Sources in the list story_sources also form the object
# library story_NAME, which can be built before the rest (cmake/first_story.cmake).
function(lockstep_library name folder)
  list(TRANSFORM folder REPLACE "(.+)" "${PROJECT_SOURCE_DIR}/\\1/*.cpp" OUTPUT_VARIABLE patterns)
  file(GLOB sources CONFIGURE_DEPENDS ${patterns})
  list(FILTER sources EXCLUDE REGEX "/main\\.cpp$")
  if(NOT sources)
    add_library(lockstep_${name} INTERFACE)
    target_link_libraries(lockstep_${name} INTERFACE lockstep_options ${ARGN})
    lockstep_export(${name})
    return()
  endif()
  set(early "")
  foreach(source IN LISTS story_sources)
    if(source IN_LIST sources)
      list(APPEND early ${source})
      list(REMOVE_ITEM sources ${source})
    endif()
  endforeach()
  if(LOCKSTEP_UNITY AND (LOCKSTEP_UNITY_CORE OR NOT folder MATCHES "^core/"))
    lockstep_unity_files(sources ${name} 60 ${sources})
    lockstep_unity_files(early ${name}_story 60 ${early})
  endif()
  add_library(lockstep_${name} STATIC ${sources})
  target_link_libraries(lockstep_${name} PUBLIC lockstep_options ${ARGN})
  # With these headers, g++ 12 would warn in lease/logs about a string that only gets shorter.
  if(NOT folder MATCHES "^(core/.*|sim|text|lease/logs)$")
    lockstep_use_precompiled(lockstep_${name} libraries)
  endif()
  if(early)
    add_library(story_${name} OBJECT ${early})
    foreach(property COMPILE_DEFINITIONS COMPILE_OPTIONS)
      set_property(TARGET story_${name} PROPERTY ${property}
        $<TARGET_PROPERTY:lockstep_${name},${property}>)
    endforeach()
    lockstep_use_precompiled(story_${name} libraries)
    # With all links of the library, the story would wait for code that it leaves out.
    target_link_libraries(story_${name} PRIVATE lockstep::sim lockstep::input)
    target_sources(lockstep_${name} PRIVATE $<TARGET_OBJECTS:story_${name}>)
  endif()
  lockstep_export(${name})
endfunction()

# The options for code that runs rarely. They leave out the slowest passes of g++, but not inlining.
# -O0 would compile more slowly, because it emits every small function of the standard library. It
# would also halve the speed of runs: the linker keeps the first copy of each inline function.
option(LOCKSTEP_QUICK_BUILD "Spend less time on optimising code that runs rarely" OFF)
set(lockstep_rarely_run "")
if(LOCKSTEP_QUICK_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  set(lockstep_rarely_run cprop-registers dse forward-propagate if-conversion if-conversion2
    inline-functions-called-once ipa-modref move-loop-invariants thread-jumps tree-bit-ccp
    tree-dominator-opts tree-dse tree-fre tree-loop-optimize tree-pta tree-reassoc tree-sink
    tree-slsr tree-sra)
  list(TRANSFORM lockstep_rarely_run PREPEND -fno-)
  list(APPEND lockstep_rarely_run -g0)
endif()

# lockstep_link_time_optimised(TARGETS...): optimises the targets when programs are linked, because
# the simulator's hot paths cross its files. The objects also have ordinary code, for other
# compilers and for programs that link without this optimisation. Use this function only for the
# simulator and the libraries that it needs. With all targets, linking a program would take minutes.
option(LOCKSTEP_LTO "Optimise the simulator when programs are linked (g++ only)" OFF)
function(lockstep_link_time_optimised)
  if(NOT LOCKSTEP_LTO OR NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    return()
  endif()
  foreach(target IN LISTS ARGN)
    target_compile_options(${target} PRIVATE -flto=auto -ffat-lto-objects)
    get_target_property(type ${target} TYPE)
    if(type STREQUAL "EXECUTABLE")
      target_link_options(${target} PRIVATE -flto=auto)
    endif()
  endforeach()
endfunction()
