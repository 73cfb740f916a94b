lockstep_library(services_adversary FOLDERS . HEADERS_OF nlohmann_json::nlohmann_json
  LINKS lockstep::one_run lockstep::node lockstep::holder)
