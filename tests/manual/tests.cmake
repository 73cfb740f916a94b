# The manual's C++ compiles, and its links lead somewhere.
add_executable(embed ${PROJECT_SOURCE_DIR}/examples/embed/main.cpp)
target_link_libraries(embed PRIVATE lockstep::server lockstep::client)
target_compile_options(embed PRIVATE -O0)
lockstep_test(embed.takes-a-lock manual embed)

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
python_test(tests_manual.code manual ${CMAKE_CURRENT_LIST_DIR}/code_test.py)
python_test(tests_manual.interface manual ${CMAKE_CURRENT_LIST_DIR}/interface_test.py)
python_test(tests_manual.words manual ${CMAKE_CURRENT_LIST_DIR}/words_test.py)
python_test(tests_manual.links manual ${CMAKE_CURRENT_LIST_DIR}/links_test.py
  LOCKSTEP_CMAKE=${CMAKE_COMMAND} LOCKSTEP_COMPONENTS=${components})
