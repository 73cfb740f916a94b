if(NOT CMAKE_RUNTIME_OUTPUT_DIRECTORY)
  set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
endif()

foreach(extra IN ITEMS models advisor compare history real raft_kit)
  add_subdirectory(${extra})
endforeach()
