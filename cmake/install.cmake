# Says where `cmake --install` puts the files. Include this file after all libraries are declared.
#
# Headers include each other by their path from the root of the sources, such as "sim/process.hpp".
# So they are installed with the same paths below include/lockstep, and the exported targets have
# this include directory. Your own service includes <lockstep/lockstep.hpp>.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

set(LOCKSTEP_HEADERS ${CMAKE_INSTALL_INCLUDEDIR}/lockstep)
set(LOCKSTEP_PACKAGE ${CMAKE_INSTALL_LIBDIR}/cmake/lockstep)

target_include_directories(lockstep_options SYSTEM INTERFACE
  $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>
  $<INSTALL_INTERFACE:${LOCKSTEP_HEADERS}>)

# script/run builds only a part of Lockstep, and the program needs only some of the libraries.
function(build_before_installing target)
  install(CODE "
    execute_process(COMMAND \"${CMAKE_COMMAND}\" --build \"${CMAKE_BINARY_DIR}\"
      --config \"$<CONFIG>\" --target ${target} COMMAND_ERROR_IS_FATAL ANY)")
endfunction()

# The component `program`: everything that runs without a compiler.
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME program)
build_before_installing(lockstep)
# Keeps the folders of libraries that are not the system's, such as those of conda.
foreach(program IN ITEMS lockstep lockstep-live lockstepd lockstepctl)
  if(TARGET ${program})
    set_target_properties(${program} PROPERTIES INSTALL_RPATH_USE_LINK_PATH ON)
  endif()
endforeach()
install(TARGETS lockstep RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
if(TARGET lockstep-live)
  install(TARGETS lockstep-live RUNTIME DESTINATION libexec/lockstep)
endif()
install(FILES script/completion/lockstep.bash RENAME lockstep
  DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
install(FILES script/completion/_lockstep
  DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions)
install(FILES script/gdb/lockstep.py DESTINATION ${CMAKE_INSTALL_DATADIR}/lockstep/gdb)
install(FILES README.md CHANGELOG.md CONTRIBUTING.md TYPE DOC)
# These libraries are compiled into the program, and their licences ask for a notice.
foreach(library libpcre2 libseccomp libsimdjson)
  install(FILES /usr/share/doc/${library}-dev/copyright RENAME ${library}.copyright TYPE DOC OPTIONAL)
endforeach()
install(DIRECTORY docs TYPE DOC)
# docs/performance.md links to this page.
install(FILES tests/mutants/harmless.md DESTINATION ${CMAKE_INSTALL_DOCDIR}/tests/mutants)
# The README links to this test.
install(FILES tests/two_promises_test.cpp DESTINATION ${CMAKE_INSTALL_DOCDIR}/tests)
# The manual links to the examples, but many containers leave out the folder of documents.
foreach(folder ${CMAKE_INSTALL_DATADIR}/lockstep ${CMAKE_INSTALL_DOCDIR})
  install(DIRECTORY examples DESTINATION ${folder} USE_SOURCE_PERMISSIONS
    REGEX "/examples/(.*/)?(build|\\.lockstep|__pycache__|node_modules|lock_client\\.py)$" EXCLUDE)
  # In the checkout, this is a link.
  install(FILES serve/python/lock_client/__init__.py RENAME lock_client.py
    DESTINATION ${folder}/examples/fencing)
endforeach()
if(NOT CMAKE_CROSSCOMPILING)
  set(generated ${PROJECT_BINARY_DIR}/generated)
  install(CODE "
    execute_process(COMMAND \"${PROJECT_SOURCE_DIR}/script/man-page\" \"$<TARGET_FILE:lockstep>\"
      COMMAND gzip -9n OUTPUT_FILE \"${generated}/lockstep.1.gz\" COMMAND_ERROR_IS_FATAL ANY)")
  install(FILES ${generated}/lockstep.1.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
endif()

# The component `server`. A plain `cmake --install` takes only its programs, if they are built. The
# rest is for the Debian package, because it needs the right to write to /etc.
if(TARGET lockstepd)
  install(TARGETS lockstepd lockstepctl
    RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT server OPTIONAL)
  set(server COMPONENT server EXCLUDE_FROM_ALL)
  install(FILES serve/debian/lockstepd.service DESTINATION lib/systemd/system ${server})
  install(FILES serve/debian/lockstepd.default RENAME lockstepd DESTINATION /etc/default ${server})
  install(FILES docs/server/service.md docs/server/http.md docs/server/openapi.yaml
    DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/lockstep-server ${server})
  install(PROGRAMS examples/service/certificate
    DESTINATION ${CMAKE_INSTALL_DATADIR}/lockstep-server ${server})
  install(FILES examples/service/alerts.yml
    DESTINATION ${CMAKE_INSTALL_DATADIR}/lockstep-server ${server})
endif()

# The component `dev`: headers, libraries and the CMake package.
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME dev)
get_property(libraries GLOBAL PROPERTY LOCKSTEP_LIBRARIES)
add_custom_target(lockstep_libraries)
add_dependencies(lockstep_libraries ${libraries})
build_before_installing(lockstep_libraries)
install(TARGETS lockstep_options ${libraries} EXPORT lockstepTargets
  ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR})
if(backtrace_library)
  install(FILES ${backtrace_library} RENAME liblockstep_backtrace.a TYPE LIB)
endif()
# Another version of g++ would refuse the code for link-time optimisation.
get_property(with_lto GLOBAL PROPERTY LOCKSTEP_WITH_LTO)
foreach(library IN LISTS with_lto)
  install(CODE "
    set(file \"${CMAKE_INSTALL_LIBDIR}/$<TARGET_FILE_NAME:${library}>\")
    cmake_path(ABSOLUTE_PATH file BASE_DIRECTORY \"\${CMAKE_INSTALL_PREFIX}\")
    execute_process(COMMAND \"${CMAKE_OBJCOPY}\" -R .gnu.lto_* -R .gnu.debuglto_*
      \"\$ENV{DESTDIR}\${file}\" COMMAND_ERROR_IS_FATAL ANY)")
endforeach()
install(EXPORT lockstepTargets NAMESPACE lockstep:: DESTINATION ${LOCKSTEP_PACKAGE})
install(CODE "
  include(\"${PROJECT_SOURCE_DIR}/cmake/install_headers.cmake\")
  lockstep_install_headers(\"${PROJECT_SOURCE_DIR}\" \"${PROJECT_BINARY_DIR}/forwarding\"
    \"${LOCKSTEP_HEADERS}\")")

configure_package_config_file(cmake/lockstepConfig.cmake.in lockstepConfig.cmake
  INSTALL_DESTINATION ${LOCKSTEP_PACKAGE})
# A program that follows the manual of an earlier version keeps working (docs/install.md).
write_basic_package_version_file(lockstepConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
install(FILES
  ${PROJECT_BINARY_DIR}/lockstepConfig.cmake
  ${PROJECT_BINARY_DIR}/lockstepConfigVersion.cmake
  cmake/plain_library.cmake
  DESTINATION ${LOCKSTEP_PACKAGE})
