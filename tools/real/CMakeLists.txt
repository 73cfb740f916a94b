foreach(part IN ITEMS sandbox wire live episodes verify)
  add_subdirectory(${part})
endforeach()
