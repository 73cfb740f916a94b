cmake_minimum_required(VERSION 4.4)
project(lease-file LANGUAGES CXX)

find_package(lockstep REQUIRED)

add_executable(lease-file main.cpp lease_file.cpp storage.cpp)
target_link_libraries(lease-file PRIVATE lockstep::cli)
