#include "orders.hpp"

int main(int argc, char** argv) {
    lockstep::add_workload("orders", orders());
    return lockstep::cli_main(argc, argv);
}
