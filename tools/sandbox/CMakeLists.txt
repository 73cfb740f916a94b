# The target lockstep::sandbox. It needs x86-64 and libseccomp, and otherwise only says so.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64" AND NOT CMAKE_CROSSCOMPILING)
  find_library(LOCKSTEP_SECCOMP seccomp)
  find_path(LOCKSTEP_SECCOMP_HEADER seccomp.h)
endif()
if(LOCKSTEP_SECCOMP AND LOCKSTEP_SECCOMP_HEADER)
  # A run spends its time in the real kernel and in the guests.
  lockstep_library(sandbox_kernel COLD FOLDERS kernel LINKS lockstep::posix)
  target_link_libraries(lockstep_sandbox_kernel PRIVATE $<BUILD_INTERFACE:${LOCKSTEP_SECCOMP}>
    $<INSTALL_INTERFACE:seccomp>)
  lockstep_library(sandbox_calls COLD FOLDERS calls LINKS lockstep::sandbox_kernel)
  lockstep_library(sandbox COLD FOLDERS . LINKS lockstep::sandbox_calls)
else()
  lockstep_library(sandbox FOLDERS absent LINKS lockstep::posix)
endif()
