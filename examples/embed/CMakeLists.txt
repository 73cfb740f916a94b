cmake_minimum_required(VERSION 4.4)
project(embed CXX)

find_package(lockstep 0.4 REQUIRED)
add_executable(embed main.cpp)
target_link_libraries(embed PRIVATE lockstep::server lockstep::client)
