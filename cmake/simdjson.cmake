# If the build cannot link the installed simdjson, compiles its source package and sets
# simdjson_target (docs/adr/0010-json-reader-of-histories.md).
if(simdjson_target)
  set(simdjson_linked ON)
  return()
endif()
set(simdjson_linked OFF)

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
