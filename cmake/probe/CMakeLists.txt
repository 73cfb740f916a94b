# With this project, script/bootstrap asks whether the machine has what some PARTS of Lockstep need.
cmake_minimum_required(VERSION 4.4)
project(probe LANGUAGES CXX)

set(LOCKSTEP_TESTS ON)
include(../dependencies.cmake)
lockstep_demand(${PARTS})
