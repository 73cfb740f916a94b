#include "properties/audit/log_audit.hpp"

#include "tests/runs/objection_to.hpp"
#include "tests/support/catch.hpp"

#include <string>
#include <string_view>

namespace lockstep::audit::tests::logs {

LogAudit::Bytes bytes(std::string_view text) {
    return std::as_bytes(std::span(text));
}

/// Four records of two bytes. "bb" and "cc" share a sync, of which only "dd" is a witness.
LogAudit four_records() {
    LogAudit audit;
    audit.on_append("log", bytes("aa"), 0);
    audit.on_append("log", bytes("bb"), 2);
    audit.on_append("log", bytes("cc"), 2);
    audit.on_append("log", bytes("dd"), 6);
    return audit;
}

std::string start(LogAudit audit, std::string_view found, std::size_t kept) {
    audit.on_read("log", bytes(found));
    return objection_to([&] { audit.check_start(kept); });
}

TEST_CASE("audit: a server may lose the end of its log only if no intact record shows the sync") {
    CHECK(start(four_records(), "aabbccdd", 8).empty());
    CHECK(start(four_records(), "aabbccd?", 6).empty());
    CHECK(start(four_records(), "aa?bcc", 2).empty());
    CHECK(start(four_records(), "aa?bcc?d", 2).empty());
    CHECK(start(four_records(), "aa?bccdd", 2) == "damaged-log-is-refused");
    CHECK(start(four_records(), "aabbc?dd", 4) == "damaged-log-is-refused");
}

TEST_CASE("audit: a server never starts with a damaged record, not even with the last one") {
    CHECK(start(four_records(), "aabbccd?", 8) == "damaged-log-is-refused");
}

TEST_CASE("audit: the copy of a log keeps its witnesses, and a power loss may undo the rename") {
    LogAudit audit = four_records();
    audit.on_read("log", bytes("aabbccd?"));
    audit.on_truncate("log", 6);
    audit.on_append("new", bytes("aabbcc"), 0);
    audit.on_rename("new", "log");
    audit.on_append("log", bytes("ee"), 6);
    CHECK(start(audit, "aabbccee", 8).empty());
    CHECK(start(audit, "aabbccd?", 6).empty());
    CHECK(start(audit, "aabb?cee", 4) == "damaged-log-is-refused");
    CHECK(start(audit, "?abbcc", 0) == "damaged-log-is-refused");
}

TEST_CASE("audit: a server leaves a log that it refuses as it is") {
    const auto found = bytes("aa?bccdd");
    CHECK(objection_to([&] { LogAudit::check_refusal(found, bytes("aa?bccdd")); }).empty());
    CHECK(objection_to([&] { LogAudit::check_refusal(found, bytes("aa")); }) ==
          "refused-log-is-unchanged");
}

TEST_CASE("audit: a crash loop forgets no witness") {
    LogAudit audit = four_records();
    for (int life = 0; life < 1'000; ++life) audit.on_read("log", bytes("aabbccdd"));
    CHECK(start(audit, "aabbccdd", 8).empty());
    CHECK(start(audit, "aa?bccdd", 2) == "damaged-log-is-refused");
    CHECK(start(audit, "aa?bccdd", 8) == "damaged-log-is-refused");
}

}  // namespace lockstep::audit::tests::logs
