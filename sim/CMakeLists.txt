lockstep_library(sim HOT NO_PRECOMPILED FOLDERS . LINKS lockstep::base Boost::context)
lockstep_link_time_optimised(lockstep_sim)
