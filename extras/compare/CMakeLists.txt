lockstep_library(compare COLD FOLDERS . LINKS lockstep::shrink lockstep::timeline lockstep::plot
  lockstep::services_kv  HEADERS_OF nlohmann_json::nlohmann_json)
