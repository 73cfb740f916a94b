# The target lockstep::sandbox. It needs x86-64 and libseccomp, and otherwise only says so.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64" AND NOT CMAKE_CROSSCOMPILING)
  find_library(LOCKSTEP_SECCOMP seccomp)
  find_path(LOCKSTEP_SECCOMP_HEADER seccomp.h)
endif()
if(LOCKSTEP_SECCOMP AND LOCKSTEP_SECCOMP_HEADER)
  lockstep_library(sandbox_kernel sandbox/kernel lockstep::posix)
  target_link_libraries(lockstep_sandbox_kernel PRIVATE $<BUILD_INTERFACE:${LOCKSTEP_SECCOMP}>
    $<INSTALL_INTERFACE:seccomp>)
  lockstep_library(sandbox_calls sandbox/calls lockstep::sandbox_kernel)
  lockstep_library(sandbox sandbox lockstep::sandbox_calls)
  # A run spends its time in the real kernel and in the guests.
  foreach(name IN ITEMS sandbox_kernel sandbox_calls sandbox)
    target_compile_options(lockstep_${name} PRIVATE ${lockstep_rarely_run})
  endforeach()
else()
  lockstep_library(sandbox sandbox/absent lockstep::posix)
endif()
