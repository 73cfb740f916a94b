# One run and its verdict.
lockstep_library(one_run HOT FOLDERS . checks demands engine meters result services verdict workers
  APART checks/group_properties.cpp
  LINKS lockstep::text lockstep::properties lockstep::services_raft lockstep::workloads)
lockstep_embed_catalogue(lockstep_one_run adversaries catalogue claims histories incidents troubles)

# Many runs, and their reports.
lockstep_library(harness COLD FOLDERS explore report LINKS lockstep::one_run
  HEADERS_OF nlohmann_json::nlohmann_json)

lockstep_library(history_export FOLDERS history LINKS lockstep::harness)
