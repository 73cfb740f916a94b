# With the precompiled headers, g++ 12 would warn about a string that only gets shorter.
lockstep_library(logs NO_PRECOMPILED FOLDERS logs/series logs/tables logs/formats logs
  LINKS lockstep::harness pcre2::pcre2 HEADERS_OF nlohmann_json::nlohmann_json)
target_include_directories(lockstep_logs SYSTEM PRIVATE ${LOCKSTEP_FCCP})
target_compile_options(lockstep_logs PRIVATE ${lockstep_no_line_numbers})

# The advice and its page are compiled apart from the model, which must be fast.
file(GLOB reports CONFIGURE_DEPENDS advice/*.cpp page/*.cpp)
set_source_files_properties(${PROJECT_BINARY_DIR}/unity/lease_apart.cpp
  PROPERTIES COMPILE_OPTIONS "${lockstep_rarely_run}")
lockstep_library(lease FOLDERS model advice page APART ${reports} LINKS lockstep::logs lockstep::plot
  HEADERS_OF nlohmann_json::nlohmann_json)
target_compile_options(lockstep_lease PRIVATE ${lockstep_no_line_numbers})
target_compile_definitions(lockstep_lease PRIVATE LOCKSTEP_VERSION="${PROJECT_VERSION}")
lockstep_embed_text(lockstep_lease tools/lease/page/page_choice.js tools/lease/page/page_choice.hpp
  lease::choice_script)

lockstep_library(lease_known COLD FOLDERS known LINKS lockstep::lease)
