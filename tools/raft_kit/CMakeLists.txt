# The kit for anybody's Raft. No program of Lockstep links it.
lockstep_library(raft_kit FOLDERS . LINKS lockstep::cli)
foreach(name IN ITEMS calm chaos members patterns roles storm transfers)
  lockstep_embed_text(lockstep_raft_kit tools/raft_kit/scenarios/kit-${name}.toml
    tools/raft_kit/scenario_files.hpp raft_kit::kit_${name})
endforeach()
# Whoever has built the program can install.
if(LOCKSTEP_INSTALL)
  add_dependencies(lockstep lockstep_raft_kit)
endif()
