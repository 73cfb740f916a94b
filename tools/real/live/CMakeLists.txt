lockstep_library(live COLD FOLDERS own HEADERS_OF nlohmann_json::nlohmann_json
  LINKS lockstep::history lockstep::engine lockstep::sandbox Threads::Threads)
lockstep_library(live_situations COLD FOLDERS situations LINKS lockstep::engine)
lockstep_library(live_real COLD FOLDERS real LINKS lockstep::live_drivers)
lockstep_library(adapter COLD FOLDERS adapter
  LINKS lockstep::live_real lockstep::live_situations lockstep::live lockstep::episodes)
lockstep_library(live_explore COLD FOLDERS explore LINKS lockstep::adapter)
lockstep_library(live_seeds COLD FOLDERS seeds LINKS lockstep::live_explore
  HEADERS_OF nlohmann_json::nlohmann_json)
include(clients.cmake)
