// The program with which script/run shows the three uses, before it builds the other tools. It has
// only the service `raft`, and refuses scenarios of other services.
#include "tools/program/uses.hpp"

int main(int argc, char** argv) {
    return lockstep::cli::run_program({lockstep::cli::three_uses()}, argc, argv);
}
