#include "cli/lockstep.hpp"
#include "tests/raft_kit/replica_binding.hpp"

int main(int argc, char** argv) {
    lockstep::test::add_replica();
    return lockstep::cli_main(argc, argv);
}
