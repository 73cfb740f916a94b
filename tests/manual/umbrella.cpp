// What the manual promises of <lockstep/lockstep.hpp>. This file only has to compile.
#include <lockstep/lockstep.hpp>

void check_own_promise(lockstep::world::Reporter& reporter, lockstep::sim::Process& process,
                       int applied, int committed) {
    reporter.check(process.id(), "applied-is-committed", applied <= committed,
                   "entry {} is applied, but only {} are committed", applied, committed);
}
