lockstep_library(properties HOT FOLDERS facts linearizable locks progress raft .
  LINKS lockstep::events lockstep::sim)
target_compile_options(lockstep_properties PRIVATE ${lockstep_no_line_numbers})

# The audits read the state of the core. g++ wrongly warns about moves of a raft::Message.
lockstep_library(audit HOT FOLDERS audit
  LINKS lockstep::server lockstep::client lockstep::resource lockstep::properties)
target_compile_options(lockstep_audit PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>
  ${lockstep_no_line_numbers})
