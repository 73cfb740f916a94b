# The manual's C++ compiles, and its links lead somewhere.
add_executable(embed ${PROJECT_SOURCE_DIR}/examples/embed/main.cpp)
target_link_libraries(embed PRIVATE lockstep::server lockstep::client)
target_compile_options(embed PRIVATE -O0)
add_test(NAME embed.takes-a-lock COMMAND embed)

add_library(manual_code OBJECT manual/raft_binding.cpp manual/umbrella.cpp)
target_link_libraries(manual_code PRIVATE lockstep::raft_kit)
target_include_directories(manual_code PRIVATE ${PROJECT_BINARY_DIR}/include)
target_compile_options(manual_code PRIVATE -O0)

add_custom_target(tests_manual)
add_dependencies(tests_manual embed manual_code lockstep)
set(components program)
if(TARGET lockstepd)
  add_dependencies(tests_manual lockstepd lockstepctl)
  string(APPEND components " server")
endif()
foreach(group IN ITEMS code links)
  add_test(NAME tests_manual.${group}
    COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_LIST_DIR}/${group}_test.py -v)
endforeach()
set_tests_properties(tests_manual.links PROPERTIES ENVIRONMENT
  "LOCKSTEP_BUILD=${PROJECT_BINARY_DIR};LOCKSTEP_CMAKE=${CMAKE_COMMAND};LOCKSTEP_COMPONENTS=${components}")
