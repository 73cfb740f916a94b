#include "properties/audit/backup_audit.hpp"

#include "tests/runs/objection_to.hpp"
#include "tests/support/catch.hpp"

namespace lockstep::audit::tests::backups {

TEST_CASE("audit: a backup covers a live lease and the lock delay, and may name more") {
    const auto objection = [](Duration named) {
        return objection_to([&] { check_backup_covers(named, seconds(8), seconds(2)); });
    };
    CHECK(objection(seconds(10)).empty());
    CHECK(objection(seconds(3'600)).empty());
    CHECK(objection(milliseconds(9'999)) == "backup-covers-leases");
}

TEST_CASE("audit: a restore plans at least the quiet time that its backup names") {
    CHECK(objection_to([] { check_quiet_time(seconds(10), seconds(10)); }).empty());
    CHECK(objection_to([] { check_quiet_time(seconds(9), seconds(10)); }) == "restore-is-quiet");
}

}  // namespace lockstep::audit::tests::backups
