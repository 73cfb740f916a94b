lockstep_library(fiber HOT NO_PRECOMPILED FILES fiber.cpp fiber_debugger.cpp
  LINKS lockstep::assertions Boost::context)
lockstep_library(sim HOT NO_PRECOMPILED FOLDERS . LINKS lockstep::base lockstep::fiber)
lockstep_link_time_optimised(lockstep_sim lockstep_fiber)
