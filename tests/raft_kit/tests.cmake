# Lockstep's own replica, bound through the Raft kit like anybody's library.
add_library(replica_binding OBJECT raft_kit/replica_binding.cpp)
target_link_libraries(replica_binding PUBLIC lockstep::raft_kit)
add_executable(replica-lock raft_kit/replica_lock.cpp)
target_link_libraries(replica-lock PRIVATE replica_binding)

file(GLOB kit_sources CONFIGURE_DEPENDS raft_kit/*_test.cpp raft_kit/toy_raft.cpp)
lockstep_tests(tests_kit "${kit_sources}" replica_binding)
