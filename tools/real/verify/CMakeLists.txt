lockstep_library(verify_model COLD FOLDERS model LINKS lockstep::episodes)
lockstep_library(verify_run COLD FOLDERS run LINKS lockstep::verify_model)
lockstep_library(verify_search COLD FOLDERS results search LINKS lockstep::verify_run
  HEADERS_OF nlohmann_json::nlohmann_json)
