# What lockstepd and lockstepctl share. It is not installed as a library.
lockstep_unity_files(sources serve_common 20 ${CMAKE_CURRENT_SOURCE_DIR}/http_client.cpp
  ${CMAKE_CURRENT_SOURCE_DIR}/time.cpp ${CMAKE_CURRENT_SOURCE_DIR}/tls.cpp)
add_library(serve_common STATIC ${sources})
target_link_libraries(serve_common PUBLIC lockstep::text OpenSSL::SSL PRIVATE CURL::libcurl)
