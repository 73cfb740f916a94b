lockstep_library(verify NO_PRECOMPILED FOLDERS common verify
  LINKS lockstep::fiber lockstep::plain_text)
target_include_directories(lockstep_verify INTERFACE
  $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/include>)
lockstep_library(testing FOLDERS explore
  LINKS lockstep::verify lockstep::shrink lockstep::all_services)
