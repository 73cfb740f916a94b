lockstep_library(verify_wire COLD FOLDERS wire APART wire/http_wire.cpp LINKS lockstep::text
  HEADERS_OF Boost::headers)
if(TARGET bson::bson)
  target_compile_definitions(lockstep_verify_wire PRIVATE LOCKSTEP_HAS_BSON)
  target_link_libraries(lockstep_verify_wire PRIVATE bson::bson)
endif()
lockstep_library(verify_model COLD FOLDERS model LINKS lockstep::sim lockstep::text)
lockstep_library(verify_run COLD FOLDERS run LINKS lockstep::live_explore lockstep::verify_wire)
lockstep_library(verify_search COLD FOLDERS search LINKS lockstep::live_seeds)
