cmake_minimum_required(VERSION 4.4)
project(libraft-lock LANGUAGES CXX)

find_package(lockstep REQUIRED)

# Debian strips the shared library. The static one still names the function that crashed.
find_library(RAFT_LIBRARY NAMES libraft.a raft)
find_path(RAFT_INCLUDE_DIR raft.h)
if(NOT RAFT_LIBRARY OR NOT RAFT_INCLUDE_DIR)
  message(FATAL_ERROR "libraft is not installed. On Debian, type: apt-get install libraft-dev")
endif()

add_executable(libraft-lock main.cpp)
target_include_directories(libraft-lock SYSTEM PRIVATE ${RAFT_INCLUDE_DIR})
target_link_libraries(libraft-lock PRIVATE lockstep::raft_kit ${RAFT_LIBRARY})
