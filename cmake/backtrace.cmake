# libbacktrace names the function in which tested code has crashed. It comes with g++. The linker of
# clang searches that folder, too, so programs that use the installed libraries need no flags.
execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=libbacktrace.a
  OUTPUT_VARIABLE backtrace_library OUTPUT_STRIP_TRAILING_WHITESPACE)
if(IS_ABSOLUTE "${backtrace_library}")
  cmake_path(GET backtrace_library PARENT_PATH backtrace_folder)
  target_compile_definitions(lockstep_harness PRIVATE LOCKSTEP_BACKTRACE)
  # The folder also has the built-in headers of g++, which must not hide those of clang.
  target_compile_options(lockstep_harness PRIVATE -idirafter${backtrace_folder}/include)
  target_link_libraries(lockstep_harness PRIVATE -lbacktrace)
else()
  message(WARNING "The compiler has no libbacktrace, so crashes are named by address, not by function")
endif()
