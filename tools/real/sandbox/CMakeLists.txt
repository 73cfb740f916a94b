# The target lockstep::sandbox. It needs x86-64 and libseccomp, and otherwise only says so.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64" AND TARGET seccomp::seccomp)
  # A run spends its time in the real kernel and in the guests.
  lockstep_library(sandbox_kernel COLD FOLDERS kernel LINKS lockstep::posix seccomp::seccomp)
  lockstep_library(sandbox_calls COLD FOLDERS calls LINKS lockstep::sandbox_kernel)
  lockstep_library(sandbox COLD FOLDERS . LINKS lockstep::sandbox_calls)
else()
  lockstep_library(sandbox FOLDERS absent LINKS lockstep::posix)
endif()
