lockstep_library(properties HOT FOLDERS facts linearizable locks progress raft .
  LINKS lockstep::events lockstep::sim)
target_compile_options(lockstep_properties PRIVATE ${lockstep_no_line_numbers})
