# The Debian packages `lockstep`, `lockstep-server` and `liblockstep-dev`. script/release builds
# them with CPack.
set(CPACK_GENERATOR DEB)
set(CPACK_VERBATIM_VARIABLES ON)
set(CPACK_STRIP_FILES ON)
set(CPACK_PACKAGE_CONTACT "Lockstep maintainers")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "test whether a distributed lock is safe")
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)

set(CPACK_DEBIAN_PROGRAM_PACKAGE_NAME lockstep)
set(CPACK_DEBIAN_PROGRAM_DESCRIPTION
  "Simulates lock services under faults, tests real ones, and recommends leases.")
set(CPACK_DEBIAN_PROGRAM_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_SUGGESTS "etcd-server, mariadb-server, redis-server, zookeeper")

set(CPACK_DEBIAN_SERVER_PACKAGE_NAME lockstep-server)
set(CPACK_DEBIAN_SERVER_PACKAGE_SECTION net)
set(CPACK_DEBIAN_SERVER_DESCRIPTION
  "The lock service lockstepd, its systemd unit, and its client lockstepctl.")
set(CPACK_DEBIAN_SERVER_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_SERVER_PACKAGE_DEPENDS "passwd, procps")
set(CPACK_DEBIAN_SERVER_PACKAGE_SUGGESTS openssl)
set(CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_EXTRA conffiles postinst prerm)
list(TRANSFORM CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_EXTRA PREPEND ${PROJECT_SOURCE_DIR}/serve/debian/)
set(CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_STRICT_PERMISSION ON)

set(CPACK_DEBIAN_DEV_PACKAGE_NAME liblockstep-dev)
set(CPACK_DEBIAN_DEV_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_DEV_DESCRIPTION
  "Headers and libraries to test your own code in the simulator, and the client of lockstepd.")
set(CPACK_DEBIAN_DEV_PACKAGE_RECOMMENDS lockstep)
# Types of fmt are a part of the libraries' interface, and change with its major version.
math(EXPR next_fmt "${fmt_VERSION_MAJOR} + 1")
set(dev_depends "libfmt-dev (>= ${fmt_VERSION_MAJOR})" "libfmt-dev (<< ${next_fmt})"
  "libboost-context-dev | libboost-context${Boost_VERSION_MAJOR}.${Boost_VERSION_MINOR}-dev"
  libpcre2-dev libxxhash-dev zlib1g-dev)
if(NOT LOCKSTEP_STATIC)
  list(APPEND dev_depends libcurl4-openssl-dev libhiredis-dev libzookeeper-mt-dev)
endif()
if(TARGET lockstep_sandbox_kernel)
  list(APPEND dev_depends libseccomp-dev)
endif()
if(TARGET bson::bson)
  list(APPEND dev_depends libbson-dev)
endif()
if(TARGET lockstep_lock_client)
  list(APPEND dev_depends libcurl4-openssl-dev libssl-dev)
  list(REMOVE_DUPLICATES dev_depends)
endif()
if(simdjson_linked)
  list(APPEND dev_depends libsimdjson-dev)
endif()
list(JOIN dev_depends ", " CPACK_DEBIAN_DEV_PACKAGE_DEPENDS)

include(CPack)
