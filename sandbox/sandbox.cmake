# The target lockstep::sandbox. It needs x86-64 and libseccomp, and otherwise only says so.
lockstep_library(sandbox sandbox/absent lockstep::posix)
