lockstep_library(plain_text NO_PRECOMPILED FILES text/lengths.cpp text/text.cpp text/utf8.cpp
  LINKS lockstep::assertions)
lockstep_library(text NO_PRECOMPILED FOLDERS text LINKS lockstep::base lockstep::plain_text)
lockstep_library(plot COLD FOLDERS text/plot LINKS lockstep::text)
lockstep_library(posix COLD FOLDERS posix LINKS lockstep::base)
lockstep_library(input FOLDERS input LINKS lockstep::text ZLIB::ZLIB
  HEADERS_OF nlohmann_json::nlohmann_json)
target_compile_options(lockstep_input PRIVATE ${lockstep_no_line_numbers})
