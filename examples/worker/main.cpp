#include "orders.hpp"

int main(int argc, char** argv) {
    lockstep::add_workload("orders", orders(), lockstep::NoLostUpdate());
    return lockstep::cli_main(argc, argv);
}
