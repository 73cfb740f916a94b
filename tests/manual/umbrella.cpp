// What the manual promises of <lockstep/lockstep.hpp>. This file only has to compile.
#include <lockstep/lockstep.hpp>

// NOLINTBEGIN(misc-unused-using-decls)
using lockstep::client::Client;
using lockstep::harness::explain;
using lockstep::harness::run;
using lockstep::server::first_state;
// NOLINTEND(misc-unused-using-decls)

void check_own_promise(lockstep::world::Reporter& reporter, lockstep::sim::Process& process,
                       int applied, int committed) {
    reporter.check(process.id(), "applied-is-committed", applied <= committed,
                   "entry {} is applied, but only {} are committed", applied, committed);
}
