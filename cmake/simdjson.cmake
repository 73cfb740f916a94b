# Sets simdjson_target to what code with simdjson must link, and simdjson_linked if that is the
# installed library.
#
# Debian builds simdjson with libstdc++, and Debian 12 has no static library. Builds that cannot
# link it compile its source package (docs/adr/0010-json-reader-of-histories.md).
set(LOCKSTEP_SIMDJSON_SOURCE "" CACHE PATH "A folder with simdjson.h and simdjson.cpp to compile")

set(simdjson_linked OFF)
set(simdjson_target simdjson::simdjson)
if(LOCKSTEP_STATIC)
  set(simdjson_target simdjson::simdjson_static)
endif()
if(NOT (LOCKSTEP_SIMDJSON_SOURCE OR CMAKE_CROSSCOMPILING OR CMAKE_CXX_FLAGS MATCHES "-stdlib=libc"))
  find_package(simdjson CONFIG QUIET)
  if(simdjson_FOUND AND TARGET ${simdjson_target} AND simdjson_VERSION VERSION_GREATER_EQUAL 3)
    set(simdjson_linked ON)
    return()
  endif()
endif()

set(simdjson_folder ${LOCKSTEP_SIMDJSON_SOURCE})
if(NOT simdjson_folder)
  set(simdjson_folder ${PROJECT_BINARY_DIR}/simdjson)
  if(NOT EXISTS ${simdjson_folder}/simdjson.cpp)
    message(STATUS "Getting the source package of simdjson with apt")
    execute_process(COMMAND ${PROJECT_SOURCE_DIR}/script/simdjson-source ${simdjson_folder})
  endif()
endif()
if(NOT EXISTS ${simdjson_folder}/simdjson.cpp)
  message(FATAL_ERROR "This build has no simdjson that it can link, and ${simdjson_folder} has no "
    "simdjson.cpp. Unpack a release of simdjson 3, and add "
    "-DLOCKSTEP_SIMDJSON_SOURCE=FOLDER/singleheader")
endif()
add_library(lockstep_simdjson STATIC ${simdjson_folder}/simdjson.cpp)
lockstep_export(simdjson)
set(simdjson_target lockstep::simdjson)
target_link_libraries(lockstep_simdjson PRIVATE lockstep_options)
target_compile_options(lockstep_simdjson PRIVATE -w)
target_include_directories(lockstep_simdjson SYSTEM PUBLIC $<BUILD_INTERFACE:${simdjson_folder}>)
# Renames the namespace, so that a user's program can link its own simdjson beside this copy.
target_compile_definitions(lockstep_simdjson PUBLIC $<BUILD_INTERFACE:simdjson=lockstep_simdjson>)
