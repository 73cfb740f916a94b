if(NOT CMAKE_RUNTIME_OUTPUT_DIRECTORY)
  set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
endif()

foreach(tool IN ITEMS adversary repro gate lease program testing)
  add_subdirectory(${tool})
endforeach()
