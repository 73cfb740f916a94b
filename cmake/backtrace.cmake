# libbacktrace names the function in which tested code has crashed. Debian's g++ comes with it.
# Newer versions of libstdc++ have it under other names, for std::stacktrace. A user's compiler may
# have neither, so a copy is installed with Lockstep's libraries.
include(GNUInstallDirs)
include(CheckCXXSourceCompiles)
function(file_of_compiler variable name)
  separate_arguments(options UNIX_COMMAND "${CMAKE_CXX_COMPILER_ARG1}")
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${options} -print-file-name=${name}
    OUTPUT_VARIABLE path OUTPUT_STRIP_TRAILING_WHITESPACE)
  set(${variable} "${path}" PARENT_SCOPE)
endfunction()
function(check_backtrace_of_libstdcxx library)
  set(CMAKE_REQUIRED_LIBRARIES ${library})
  check_cxx_source_compiles([[
    extern "C" int __glibcxx_backtrace_syminfo();
    int main() { return __glibcxx_backtrace_syminfo(); }]] LOCKSTEP_BACKTRACE_IN_LIBSTDCXX)
endfunction()

file_of_compiler(backtrace_library libbacktrace.a)
if(IS_ABSOLUTE "${backtrace_library}")
  target_compile_definitions(lockstep_harness PRIVATE LOCKSTEP_BACKTRACE="")
else()
  file_of_compiler(backtrace_library libstdc++exp.a)
  check_backtrace_of_libstdcxx(${backtrace_library})
  if(NOT LOCKSTEP_BACKTRACE_IN_LIBSTDCXX)
    message(WARNING "The compiler has no libbacktrace, so crashes are named by address, not by function")
    set(backtrace_library "")
    return()
  endif()
  target_compile_definitions(lockstep_harness PRIVATE LOCKSTEP_BACKTRACE="__glibcxx_")
endif()
set(installed liblockstep_backtrace.a)
cmake_path(ABSOLUTE_PATH installed BASE_DIRECTORY ${CMAKE_INSTALL_LIBDIR})
if(NOT IS_ABSOLUTE ${installed})
  string(PREPEND installed $<INSTALL_PREFIX>/)
endif()
target_link_libraries(lockstep_harness PRIVATE
  $<BUILD_INTERFACE:${backtrace_library}> $<INSTALL_INTERFACE:${installed}>)
