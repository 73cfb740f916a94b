#include "extras/real/wire/bson_fields.hpp"
#include "tests/extras/verify/conversation.hpp"

namespace lockstep::real::verify::test {
namespace {

using namespace std::string_literals;

std::string document(const std::string& fields) {
    return little_endian(fields.size() + 5, 4) + fields + '\0';
}
std::string number_field(const std::string& name, std::uint64_t value) {
    return '\x10' + name + '\0' + little_endian(value, 4);
}
std::string text_field(const std::string& name, const std::string& value) {
    return '\2' + name + '\0' + little_endian(value.size() + 1, 4) + value + '\0';
}
std::string document_field(const std::string& name, const std::string& fields) {
    return '\3' + name + '\0' + document(fields);
}
/// An array with at most one document.
std::string array_field(const std::string& name, const std::string& fields) {
    return '\4' + name + '\0' + document(fields.empty() ? "" : document_field("0", fields));
}
std::string sequence(const std::string& name, const std::string& documents) {
    return '\1' + little_endian(name.size() + documents.size() + 5, 4) + name + '\0' + documents;
}

std::string mongo_message(std::uint64_t id, std::uint64_t answers, std::uint64_t operation,
                          const std::string& rest) {
    return little_endian(rest.size() + 16, 4) + little_endian(id, 4) + little_endian(answers, 4) +
           little_endian(operation, 4) + rest;
}
Turn command(const std::string& fields, const std::string& rest = "", std::uint64_t flags = 0) {
    return client(mongo_message(
        7, 0, 2013,
        little_endian(flags, 4) + '\0' + document(fields + text_field("$db", "test")) + rest));
}
Turn answer(const std::string& fields, std::uint64_t answers = 7) {
    return server(
        mongo_message(8, answers, 2013, "\0\0\0\0\0"s + document(fields + number_field("ok", 1))));
}

}  // namespace

TEST_CASE("wire: MongoDB's commands are shown with their results") {
    const std::string id = number_field("_id", 1);
    const std::string change = document_field("u", document_field("$set", number_field("n", 4)));
    const Decoded all = decoded_in_any_pieces(
        mongodb_wire,
        {command(text_field("find", "stock") + document_field("filter", id) +
                 number_field("limit", 1) + document_field("lsid", id)),
         answer(document_field("cursor",
                               array_field("firstBatch", id + text_field("password", "walrus")))),
         command(text_field("update", "stock") + "\x08startTransaction\0\1"s,
                 sequence("updates", document(document_field("q", id) + change)) + "sum!", 1),
         answer(number_field("n", 1)), command(number_field("commitTransaction", 1)), answer(""),
         command(text_field("insert", "jobs"), sequence("documents", document(id) + document(id))),
         answer(array_field("writeErrors", text_field("errmsg", "E11000 duplicate key"))),
         command(text_field("aggregate", "jobs") +
                 array_field("pipeline", text_field("$out", "b"))),
         answer(document_field("cursor", array_field("firstBatch", "")))});
    REQUIRE(all.requests.size() == 5);
    CHECK(access_text(all.requests[0]) == "reads stock");
    CHECK(access_text(all.requests[1]) == "changes stock");
    CHECK_FALSE(all.requests[2].only_reads);
    CHECK(access_text(all.requests[4]) == "changes ");
    if (!reads_whole_bson()) {
        CHECK(all.texts() == Texts{"find stock", "update stock", "commitTransaction", "insert jobs",
                                   "aggregate jobs"});
        return;
    }
    CHECK(access_text(all.requests[2]) == "changes stock");
    CHECK(all.texts() == Texts{"find stock {_id: 1} limit: 1",
                               "startTransaction; update stock {_id: 1} {$set: {n: 4}}",
                               "commitTransaction", "insert jobs {_id: 1}, {_id: 1} (2 documents)",
                               "aggregate jobs [{$out: b}]"});
    CHECK(all.replies == Texts{"{_id: 1, password: ***}", "n: 1", "OK",
                               "ERROR: E11000 duplicate key", "no documents"});
}

TEST_CASE("wire: MongoDB's replies stay with their requests") {
    const std::string hello = document(number_field("isMaster", 1));
    const Decoded all = decoded_in_any_pieces(
        mongodb_wire,
        {client(mongo_message(1, 0, 2004, "\0\0\0\0admin.$cmd\0"s + std::string(8, '\0') + hello)),
         server(mongo_message(2, 1, 1, std::string(20, '\0') + hello)),
         command(number_field("hello", 1)), answer(""), answer("", 8),
         command(text_field("insert", "log"), "", 2), command(text_field("count", "log")),
         answer("", 8), answer(number_field("n", 1))});
    CHECK(all.texts() == Texts{"isMaster", "hello", "insert log", "count log"});
    CHECK((all.requests.at(1).is_routine && !all.requests.at(2).is_routine));
    CHECK(all.requests.at(2).replies == 0);
    const Turn compressed = client(mongo_message(1, 0, 2012, "zzzz"));
    CHECK_THROWS_AS(decoded(mongodb_wire, command("").bytes, {compressed}), Unreadable);
}

TEST_CASE("wire: an upsert of MongoDB says that it has inserted") {
    const Turn modify = command(text_field("findAndModify", "locks"));
    const auto outcome = [](const std::string& fields) {
        return answer(document_field("lastErrorObject", fields) + "\nvalue\0"s);
    };
    const Decoded all = decoded_in_any_pieces(
        mongodb_wire, {modify, outcome(number_field("n", 0)), modify,
                       outcome(number_field("n", 1) + text_field("upserted", "a"))});
    if (!reads_whole_bson()) return lockstep::test::skipped("libbson is not installed");
    CHECK(all.replies == Texts{"null", "null (inserted _id: a)"});
}

TEST_CASE("wire: a string of MongoDB has quotes if it would read like another type") {
    if (!reads_whole_bson()) return lockstep::test::skipped("libbson is not installed");
    const auto shown = [](const std::string& field) {
        return bson_document(document(field), Secrets()).text.shown;
    };
    CHECK(shown(number_field("n", 7)) == "{n: 7}");
    CHECK(shown(text_field("n", "7th")) == "{n: 7th}");
    for (const std::string text : {"7", "-1.5", "true", "null", "0123456789abcdef01234567"})
        CHECK(shown(text_field("n", text)) == "{n: \"" + text + "\"}");
}

TEST_CASE("wire: fields of MongoDB that are not shown still tell requests apart") {
    const auto hash = [](const std::string& field) {
        const Turn turn = command(text_field("find", "a") + document_field("filter", field));
        return decoded(mongodb_wire, turn.bytes, {turn}).requests.at(0).text.hash;
    };
    CHECK(hash(text_field("password", "a")) == hash(text_field("password", "a")));
    CHECK(hash(text_field("password", "a")) != hash(text_field("password", "b")));
    CHECK(hash("\x7fn\0"s) != hash("\xffn\0"s));  // MaxKey and MinKey
}

}  // namespace lockstep::real::verify::test
