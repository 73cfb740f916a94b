#include "extras/models/etcd/exchange.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "core/etcd/keys.hpp"
#include "core/etcd/translator.hpp"

#include <string>
#include <vector>

namespace lockstep::models::etcd_model {
namespace exchange {
namespace {

using Kind = etcd::Request::Kind;

std::string prefix() {
    return etcd::Settings().prefix;
}

bool is_record(const std::string& key) {
    return key.starts_with(etcd::records_in(prefix()));
}

/// Such as "the record of worker-a".
std::string name_of(const std::string& key) {
    return fmt::format("the {} of {}", is_record(key) ? "record" : "key",
                       etcd::client_of(key.substr(0, key.rfind('/') + 1), key));
}

/// Our own record always comes with our own key, so it is left out.
std::string entries_in(const etcd::Response& response) {
    std::string text;
    for (const etcd::Entry& entry : response.entries) {
        if (entry.key == etcd::marker_in(prefix())) continue;
        if (is_record(entry.key) && etcd::entry_of(etcd::key_of(prefix(), entry.key), response))
            continue;
        text += fmt::format("{}{} (token {})", text.empty() ? "" : ", ", name_of(entry.key),
                            entry.created);
    }
    return text.empty() ? "no key" : text;
}

std::string question(const etcd::Request& request) {
    switch (request.kind) {
        case Kind::Grant:
            return fmt::format("for a lease of {} s", request.seconds);
        case Kind::KeepAlive:
            return "to renew its lease";
        case Kind::ListKeys:
            return "for the keys of its lease";
        case Kind::Revoke:
            return "to revoke its lease";
        case Kind::Create:
            return "to create its key";
        case Kind::Attach:
            return "to attach a lease to " + name_of(request.puts.front().key);
        case Kind::Read:
            return request.ranges.size() > 1 ? "for the queue" : "for its keys";
        case Kind::Delete:
            return "to delete " + name_of(request.keys.back());
        default:
            return "for its term";
    }
}

std::string answer(const etcd::Request& request, const etcd::Response& response) {
    if (response.problem != etcd::Problem::None) return response.reason;
    if (request.kind == Kind::Create && !response.has_created)
        return "it exists already, so only " + entries_in(response);
    if (request.kind == Kind::Create || (request.kind == Kind::Read && request.ranges.size() > 1))
        return entries_in(response);
    if (request.kind == Kind::KeepAlive && !response.has_lease) return "no such lease";
    if (request.kind == Kind::ListKeys) return fmt::format("{} in all", response.keys.size());
    return fmt::format("{}term {}", request.kind == Kind::Get ? "" : "done in ", response.term);
}

}  // namespace
}  // namespace exchange

std::string how_it_ended(LibraryScene& scene, const kv::Change& removal) {
    const auto deleters = scene.deleters.extract(removal.item.key);
    const std::string what = exchange::name_of(removal.item.key);
    if (removal.how == kv::Change::How::Expired) return what + " expired with its lease";
    if (deleters)
        return fmt::format("{} was deleted at the request of {}", what,
                           joined(std::vector(std::from_range, deleters.mapped()), " or "));
    return what +
           (scene.is_being_restored ? " is not in the backup" : " was revoked with its lease");
}

void note_exchange(world::Reporter& reporter, sim::ProcessId client, const etcd::Request& request,
                   const etcd::Response& response) {
    using Kind = etcd::Request::Kind;
    const bool has_ranges = !request.ranges.empty() && request.ranges.front().page_from.empty();
    const bool is_aside =
        request.is_watch() || request.kind == Kind::Login ||
        ((request.kind == Kind::Read || request.kind == Kind::Create) && !has_ranges);
    if (!reporter.keeps_notes() || is_aside) return;
    const bool decides = request.ranges.size() > 1 || request.kind == Kind::Delete ||
                         request.kind == Kind::Attach || request.kind == Kind::Revoke;
    reporter.note_as(decides ? world::NoteKind::Answer : world::NoteKind::Detail, client,
                     fmt::format("has asked etcd {}; answer: {}", exchange::question(request),
                                 exchange::answer(request, response)));
}

}  // namespace lockstep::models::etcd_model
