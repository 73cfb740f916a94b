lockstep_library(logs FOLDERS logs/series logs/tables logs/formats logs
  LINKS lockstep::harness pcre2::pcre2 HEADERS_OF Boost::headers nlohmann_json::nlohmann_json)
target_compile_options(lockstep_logs PRIVATE ${lockstep_no_line_numbers})

lockstep_library(lease_model FOLDERS model LINKS lockstep::logs lockstep::lease_settings
  HEADERS_OF Boost::headers)
target_compile_options(lockstep_lease_model PRIVATE ${lockstep_no_line_numbers})
target_compile_definitions(lockstep_lease_model PRIVATE LOCKSTEP_VERSION="${PROJECT_VERSION}")
lockstep_library(advisor COLD FOLDERS advice page LINKS lockstep::lease_model lockstep::lease
  HEADERS_OF nlohmann_json::nlohmann_json)
lockstep_embed_text(lockstep_advisor extras/advisor/page/page_choice.js advisor::choice_script)
