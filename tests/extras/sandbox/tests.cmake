# The tests of the sandbox, in builds that have it.
if(NOT TARGET lockstep_sandbox_kernel)
  return()
endif()

# The guest gets none of the project's options: sanitizers would make system calls of their own.
# It does without the C++ library, so that it starts fast.
file(GLOB guest_sources CONFIGURE_DEPENDS extras/sandbox/guest/*.cpp)
lockstep_unity_files(guest_sources sandbox_guest 60 ${guest_sources})
add_executable(sandbox-guest ${guest_sources})
target_compile_features(sandbox-guest PRIVATE cxx_std_23)
target_compile_options(sandbox-guest PRIVATE -O0 -g0 -Wall -Wextra -fno-exceptions
  -fno-threadsafe-statics)
target_include_directories(sandbox-guest PRIVATE ${PROJECT_SOURCE_DIR})
target_link_options(sandbox-guest PRIVATE -Wl,--as-needed)

file(GLOB sandbox_sources CONFIGURE_DEPENDS extras/sandbox/*.cpp)
lockstep_tests(tests_sandbox sandbox "${sandbox_sources}" lockstep::sandbox)
add_dependencies(tests_sandbox sandbox-guest)
