# The programs that script/bench runs. The default build leaves them out.
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
set(programs "")
foreach(source IN LISTS sources)
  get_filename_component(name ${source} NAME_WE)
  add_executable(bench_${name} EXCLUDE_FROM_ALL ${source})
  target_link_libraries(bench_${name} PRIVATE lockstep::harness)
  lockstep_link_time_optimised(bench_${name})
  list(APPEND programs bench_${name})
endforeach()
target_link_libraries(bench_lease_model PRIVATE lockstep_lease_known)
add_custom_target(benches DEPENDS ${programs})

# Built for comparison if libsimgrid-dev is installed. Debian has only a shared library, and the
# preset `release` looks only for static ones.
list(APPEND CMAKE_FIND_LIBRARY_SUFFIXES ${CMAKE_SHARED_LIBRARY_SUFFIX})
find_path(SIMGRID_INCLUDE_DIR simgrid/s4u.hpp)
find_library(SIMGRID_LIBRARY simgrid)
mark_as_advanced(SIMGRID_INCLUDE_DIR SIMGRID_LIBRARY)
if(SIMGRID_INCLUDE_DIR AND SIMGRID_LIBRARY)
  add_executable(bench_simgrid_pingpong EXCLUDE_FROM_ALL simgrid/pingpong.cpp)
  target_link_libraries(bench_simgrid_pingpong PRIVATE ${SIMGRID_LIBRARY})
  target_include_directories(bench_simgrid_pingpong SYSTEM PRIVATE ${SIMGRID_INCLUDE_DIR})
  target_compile_features(bench_simgrid_pingpong PRIVATE cxx_std_20)
  add_dependencies(benches bench_simgrid_pingpong)
endif()

add_executable(bench_guided EXCLUDE_FROM_ALL guided/search.cpp)
target_link_libraries(bench_guided PRIVATE lockstep_repro)
