// MongoDB's OP_MSG, and the OP_QUERY with which a client says hello:
// https://www.mongodb.com/docs/manual/reference/mongodb-wire-protocol/
#include "core/base/format.hpp"
#include "core/base/strings.hpp"
#include "extras/real/wire/bson_fields.hpp"
#include "extras/real/wire/decoding.hpp"

#include <cstdint>
#include <map>
#include <optional>

namespace lockstep::real {
namespace {

constexpr std::size_t size_of_mongo_header = 16;
constexpr std::uint64_t op_reply = 1;
constexpr std::uint64_t op_query = 2004;
constexpr std::uint64_t op_msg = 2013;

constexpr std::string_view routine_mongo_commands =
    " authenticate buildinfo connectionstatus endsessions getlog getnonce getparameter hello"
    " ismaster logout ping saslcontinue saslstart ";
constexpr std::string_view reading_mongo_commands =
    " aggregate collstats count dbstats distinct explain find getmore killcursors listcollections"
    " listdatabases listindexes serverstatus ";
/// Fields of commands and replies that tell nothing about the data. So do those with a `$`.
constexpr std::string_view mongo_plumbing =
    " apiDeprecationErrors apiStrict apiVersion autocommit batchSize cursor electionId"
    " lastErrorObject lsid maxTimeMS new ok opTime operationTime ordered readConcern recoveryToken"
    " singleBatch startTransaction txnNumber writeConcern ";

struct MongoMessage {
    std::uint64_t id = 0;
    std::uint64_t answers = 0;  ///< the ID of its request
    std::uint64_t operation = 0;
    std::string_view rest{};
};

/// Takes the first message off the bytes, if it is whole.
std::optional<MongoMessage> take_mongo_message(std::string_view& bytes) {
    if (bytes.size() < size_of_mongo_header) return std::nullopt;
    Fields fields(bytes);
    const std::uint64_t size = fields.little_endian(4);
    MongoMessage message{fields.little_endian(4), fields.little_endian(4), fields.little_endian(4)};
    const std::uint64_t operation = message.operation;
    if (size < size_of_mongo_header ||
        (operation != op_msg && operation != op_query && operation != op_reply))
        throw Unreadable();
    if (bytes.size() < size) return std::nullopt;
    message.rest = fields.bytes(size - size_of_mongo_header);
    bytes.remove_prefix(size);
    return message;
}

/// Takes a document or a section, which begins with its whole size.
std::string_view take_sized(Fields& fields) {
    const std::uint64_t size = Fields(fields.rest()).little_endian(4);
    if (size < 4) throw Unreadable();
    return fields.bytes(size);
}

/// Returns the flags of a message. Only OP_MSG has any that matter.
std::uint64_t flags_of(const MongoMessage& message) {
    return message.operation == op_msg ? Fields(message.rest).little_endian(4) : 0;
}

/// Returns the command or reply. A section with a sequence of documents becomes an array in it.
BsonField body_of(const MongoMessage& message, const Secrets& secrets) {
    constexpr std::uint64_t has_checksum = 1;
    constexpr std::size_t most_documents = 32;
    const std::size_t trailer = (flags_of(message) & has_checksum) != 0 ? 4 : 0;
    Fields fields(message.rest.substr(0, message.rest.size() - trailer));
    fields.bytes(4);
    if (message.operation != op_msg) {
        if (message.operation == op_query) fields.text();
        fields.bytes(message.operation == op_query ? 8 : 16);
        return bson_document(take_sized(fields), secrets);
    }
    BsonField body;
    std::vector<BsonField> sequences;
    while (!fields.rest().empty()) {
        if (fields.little_endian(1) == 0) {
            body = bson_document(take_sized(fields), secrets);
            continue;
        }
        Fields section(take_sized(fields).substr(4));
        BsonField& array = sequences.emplace_back(BsonField{shown_value(section.text()), "[...]"});
        while (!section.rest().empty()) {
            const std::string_view document = take_sized(section);
            array.text.add_to_hash(document);
            if (++array.size <= most_documents)
                array.parts.push_back(bson_document(document, secrets));
        }
    }
    if (reads_whole_bson()) body.parts.append_range(sequences);
    return body;
}

Wording arguments_text(const BsonField& document, std::size_t first, const char* separator);

/// The first documents or statements of an array that is not empty, and their number.
// NOLINTNEXTLINE(misc-no-recursion): the depth of a BsonField is limited
Wording batch_text(const BsonField& array, bool has_statements = false) {
    Wording text;
    text.hash = array.text.hash;
    for (const BsonField& part : array.parts) {
        const Wording one = has_statements ? arguments_text(part, 0, " ") : part.text;
        if (&part == array.parts.data())
            text += one;
        else
            text.show(", " + one);
    }
    text.add_to_hash(array.text.shown);
    if (array.size > array.parts.size()) text.show(", ...");
    return array.size > 1 ? text + fmt::format(" ({} documents)", array.size) : text;
}

/// Returns the fields that tell something, from the one at `first` on. A filter, a change or a
/// document needs no name, as in MongoDB's shell.
// NOLINTNEXTLINE(misc-no-recursion): the depth of a BsonField is limited
Wording arguments_text(const BsonField& document, std::size_t first, const char* separator) {
    std::vector<Wording> texts;
    for (std::size_t i = first; i < document.parts.size(); ++i) {
        const BsonField& field = document.parts[i];
        const std::string& name = field.name;
        if (name.starts_with('$') || is_among(name, mongo_plumbing) || field.text.gist == "false")
            continue;
        if (is_among(name, " deletes documents updates ") && !field.parts.empty())
            texts.push_back(batch_text(field, name != "documents"));
        else if (is_among(name, " filter pipeline q query u update "))
            texts.push_back(field.text);
        else
            texts.push_back(name + ": " + field.text);
    }
    return list_of(texts, separator);
}

/// findAndModify returns the old document, so it returns null both for no match and for an insert.
Wording modified_text(const BsonField& reply, Wording document) {
    if (const BsonField* outcome = reply.part("lastErrorObject"))
        if (const BsonField* id = outcome->part("upserted"))
            document.show(" (inserted _id: " + id->text + ")");
    return document;
}

Wording mongo_reply_text(const BsonField& reply) {
    const BsonField* error = &reply;
    if (const BsonField* all = reply.part("writeErrors"); all != nullptr && !all->parts.empty())
        error = &all->parts.front();
    else if (const BsonField* one = reply.part("writeConcernError"))
        error = one;
    if (const BsonField* message = error->part("errmsg")) return "ERROR: " + message->text;
    if (const BsonField* cursor = reply.part("cursor"))
        for (const BsonField& batch : cursor->parts)
            if (batch.name.ends_with("Batch"))
                return batch.parts.empty() ? "no documents" : batch_text(batch);
    if (const BsonField* value = reply.part("value")) return modified_text(reply, value->text);
    const Wording text = arguments_text(reply, 0, ", ");
    return text.gist.empty() ? "OK" : text;
}

class MongodbWire final : public Wire {
public:
    explicit MongodbWire(const Secrets& secrets) : secrets_(secrets) {}

    Words request(std::string_view bytes) override {
        // In a request, this flag says that the client wants no reply.
        constexpr std::uint64_t more_to_come = 2;
        add_to_buffer(sent_, bytes);
        std::string_view rest = sent_;
        while (const auto message = take_mongo_message(rest)) {
            const bool is_routine = add_command(*message);
            if ((flags_of(*message) & more_to_come) != 0) continue;
            awaited_.emplace(message->id, is_routine);
            draft_.expect_reply();
        }
        sent_.erase(0, sent_.size() - rest.size());
        return draft_.words(sent_.empty());
    }

    std::vector<Reply> replies(std::string_view bytes) override {
        add_to_buffer(received_, bytes);
        std::vector<Reply> all;
        std::string_view rest = received_;
        while (const auto message = take_mongo_message(rest)) {
            // A monitor gets a stream of replies to one hello. Each answers the reply before it.
            const auto request = awaited_.extract(message->answers);
            if (request.empty()) continue;
            all.push_back({request.mapped()     ? ""
                           : reads_whole_bson() ? mongo_reply_text(body_of(*message, secrets_))
                                                : fmt::format("<{} bytes>", message->rest.size())});
        }
        received_.erase(0, received_.size() - rest.size());
        return all;
    }

private:
    /// Returns true if the command is routine.
    bool add_command(const MongoMessage& message) {
        const BsonField command = body_of(message, secrets_);
        if (command.parts.empty()) throw Unreadable();
        const BsonField& head = command.parts.front();
        const std::string name = in_lower_case(head.name);
        if (is_among(name, routine_mongo_commands)) {
            draft_.add_routine(head.name);
            return true;
        }
        Words words = access_of(command, name, message.rest);
        const bool begins = command.part("startTransaction") != nullptr;
        if (begins) transaction_ = {.only_reads = true};
        if (is_among(name, " aborttransaction committransaction ")) words = transaction_;
        add_access(transaction_, words);
        words.text = (begins ? "startTransaction; " : "") + head.name;
        for (const Wording& part : {head.text, arguments_text(command, 1, " ")})
            if (!part.gist.empty() && part.gist != "1") words.text += " " + part;
        if (!reads_whole_bson()) words.text.add_to_hash(message.rest);
        draft_.add(words);
        return false;
    }

    static Words access_of(const BsonField& command, const std::string& name,
                           std::string_view bytes) {
        // These stages of a pipeline write, and to another collection.
        if (name == "aggregate" && (bytes.contains("$out") || bytes.contains("$merge"))) return {};
        Words words{.only_reads = is_among(name, reading_mongo_commands)};
        const BsonField* const collection =
            name == "getmore" ? command.part("collection") : &command.parts.front();
        // A command on the whole database has the value 1.
        if (collection != nullptr && collection->text.gist != "1" && collection->parts.empty())
            add_name(words, collection->text.gist);
        return words;
    }

    const Secrets& secrets_;
    std::string sent_;
    std::string received_;
    Draft draft_;
    std::multimap<std::uint64_t, bool> awaited_;  ///< the IDs of requests, and if they are routine
    /// What this connection has done since it began a transaction. That is a guess, because a
    /// client may spread a transaction over its connections.
    Words transaction_;
};

}  // namespace

std::unique_ptr<Wire> mongodb_wire(std::string_view first, Secrets& secrets) {
    if (first.size() < size_of_mongo_header) return nullptr;
    Fields fields(first.substr(8));
    const std::uint64_t answers = fields.little_endian(4);
    const std::uint64_t operation = fields.little_endian(4);
    if (answers != 0 || (operation != op_msg && operation != op_query)) return nullptr;
    return std::make_unique<MongodbWire>(secrets);
}

}  // namespace lockstep::real
