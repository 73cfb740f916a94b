lockstep_library(properties HOT FOLDERS facts linearizable locks progress raft .
  LINKS lockstep::events lockstep::sim)
