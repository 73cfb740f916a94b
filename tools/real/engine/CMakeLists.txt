# The targets that begin with live_ are installed under these names.
lockstep_library(live_servers COLD FOLDERS servers LINKS lockstep::posix lockstep::verify_wire)
lockstep_library(engine COLD FOLDERS . common LINKS lockstep::live_servers lockstep::harness)
lockstep_library(live_drivers COLD FOLDERS drivers LINKS lockstep::engine Threads::Threads)
lockstep_library(live_simulated COLD FOLDERS simulated LINKS lockstep::live_drivers lockstep::sandbox)
