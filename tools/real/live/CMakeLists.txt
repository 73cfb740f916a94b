lockstep_library(live_servers COLD FOLDERS servers LINKS lockstep::posix lockstep::verify_wire)
lockstep_library(live COLD FOLDERS common own HEADERS_OF nlohmann_json::nlohmann_json
  LINKS lockstep::history lockstep::live_servers lockstep::sandbox Threads::Threads)
lockstep_library(live_situations COLD FOLDERS situations LINKS lockstep::live_servers lockstep::text)
lockstep_library(live_drivers COLD FOLDERS drivers LINKS lockstep::live_situations lockstep::live)
lockstep_library(live_real COLD FOLDERS real LINKS lockstep::live_drivers)
lockstep_library(live_simulated COLD FOLDERS simulated LINKS lockstep::live_drivers lockstep::sandbox)
lockstep_library(adapter COLD FOLDERS adapter LINKS lockstep::live_real lockstep::episodes)
lockstep_library(live_explore COLD FOLDERS explore LINKS lockstep::adapter)
lockstep_library(live_seeds COLD FOLDERS seeds LINKS lockstep::live_explore
  HEADERS_OF nlohmann_json::nlohmann_json)
include(clients.cmake)
