lockstep_library(gate COLD FOLDERS . LINKS lockstep::shrink lockstep::posix
  HEADERS_OF Boost::headers nlohmann_json::nlohmann_json)
lockstep_embed_text(lockstep_gate tools/gate/catalogue.rates gate::catalogue_rates)

# script/gate compiles this file against another commit. This target only checks that the file
# also compiles against the current core.
add_library(base_adapter OBJECT EXCLUDE_FROM_ALL base/adapter.cpp)
target_link_libraries(base_adapter PRIVATE lockstep::node)
target_compile_definitions(base_adapter PRIVATE LOCKSTEP_BASE_COMMIT="")
