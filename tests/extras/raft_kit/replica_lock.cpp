#include "tests/extras/raft_kit/replica_binding.hpp"
#include "tests/extras/raft_kit/toy_raft.hpp"
#include "tools/program/lockstep.hpp"

// NOLINTNEXTLINE(bugprone-exception-escape): add_raft throws only for a mistake in this program
int main(int argc, char** argv) {
    lockstep::test::add_replica();
    lockstep::test::add_toy_rafts();
    return lockstep::cli_main(argc, argv);
}
