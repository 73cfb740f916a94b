lockstep_library(testing FOLDERS . LINKS lockstep::shrink lockstep::services_lockstepd)
target_include_directories(lockstep_testing INTERFACE
  $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/include>)
