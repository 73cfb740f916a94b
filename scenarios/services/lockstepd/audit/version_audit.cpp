#include "scenarios/services/lockstepd/audit/version_audit.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "core/lock/order.hpp"
#include "scenarios/services/lockstepd/limit_probes.hpp"
#include "scenarios/services/lockstepd/scene.hpp"
#include "scenarios/services/lockstepd/sides/sides.hpp"
#include "scenarios/world/audited.hpp"

#include <algorithm>
#include <variant>

namespace lockstep::kinds {
const ViolationKind call_is_understood{
    Audit1, "call-is-understood", {.harm = harms::no_upgrade, .is_between_versions = true}};
const ViolationKind limits_do_not_shrink{
    Audit1, "limits-do-not-shrink", {.harm = harms::no_upgrade}};
const ViolationKind answer_is_understood{
    Audit1, "answer-is-understood", {.harm = harms::no_upgrade, .is_between_versions = true}};
const ViolationKind greeting_is_understood{
    Audit1, "greeting-is-understood", {.harm = harms::no_upgrade, .is_between_versions = true}};
}  // namespace lockstep::kinds

namespace lockstep::services::lockstepd {
namespace {

using sides::in_ms, sides::yes_or_no;

/// What a server must learn from the call of a real client.
Facts meaning_of(const Call& call, const std::string& lock) {
    const Verb verb = call.verb;
    Facts facts{{"lock", lock}};
    if (verb != Verb::Watch) facts["client"] = call.client;
    if (verb == Verb::Open) facts["lease"] = in_ms(call.lease);
    if (verb == Verb::RenewSession) facts["partial"] = yes_or_no(call.partial());
    if (verb == Verb::Close) facts["after-minimum-time"] = yes_or_no(call.after_at_least);
    if (verb == Verb::RenewSession || verb == Verb::Close || verb == Verb::Acquire)
        facts["session"] = sides::numbers_of(sessions_in(call.session));
    if (verb == Verb::Renew || verb == Verb::Release || verb == Verb::Watch)
        facts["token"] = std::to_string(call.token.value);
    if (verb == Verb::Acquire || verb == Verb::Watch) facts["wait"] = in_ms(call.wait);
    if (verb == Verb::Acquire)
        facts.insert({{"value", call.value},
                      {"minimum-time", in_ms(call.at_least)},
                      {"keeps-place", yes_or_no(call.keeps_place)}});
    if (verb == Verb::Open || verb == Verb::RenewSession || verb == Verb::Close)
        facts.erase("lock");
    return facts;
}

/// Takes either kind of Answer.
Facts success_facts(const auto& answer, bool opens) {
    std::string locks;
    for (const auto& [lock, token] :
         std::map<std::string, FencingToken>(answer.locks.begin(), answer.locks.end()))
        locks += fmt::format("{}:{},", lock, token.value);
    return {{"session", opens ? answer.session : ""},
            {"token", std::to_string(answer.token.value)},
            {"lease", in_ms(answer.valid_for)},
            {"locks", locks}};
}

/// A client may be more careful than a refusal demands, but must try again.
bool fits_status(int status, holder::Answer::Kind kind) {
    using Kind = holder::Answer::Kind;
    if (status == 200) return kind == Kind::Yes;
    if (status == 409) return kind == Kind::No;
    if (status != 429 && status != 503 && status != 504) return true;  // HttpAudit objects
    return kind == Kind::Unknown || (kind == Kind::NotNow && status != 504);
}

/// A client may keep a margin. One that reads far too little has mistaken the unit or the member.
bool fits_lease(Duration meant, Duration read) {
    return read <= meant && meant - read <= meant / 10 + milliseconds(100);
}

std::string events_text(const std::vector<events::Event>& all) {
    std::vector<std::string> texts;
    for (const events::Event& event : all)
        std::visit(
            [&texts](const auto& one) {
                std::string& text = texts.emplace_back(one.name);
                one.visit([&text](const char* name, const auto& field) {
                    if constexpr (requires { events::to_string(field); })
                        text += fmt::format(" {}={}", name, events::to_string(field));
                    else
                        text += fmt::format(" {}={}", name, events::word_of(field));
                });
            },
            event);
    return texts.empty() ? "no event" : joined(texts, ", ");
}

}  // namespace

VersionAudit::VersionAudit(Scene& scene)
    : is_mixed(world::upgrade.in(scene.settings) != world::Upgrade::None &&
               world::versions.in(scene.settings) == world::Versions::Both),
      has_both_sides(world::has_both_sides(scene.settings)),
      scene_(scene),
      lives_(scene.settings.servers.size() + 1) {}

Version VersionAudit::version_of(sim::ProcessId process) const {
    return {process.value < lives_.size() ? lives_[process.value].is_old
                                          : world::is_old_client(scene_.settings, process)};
}

std::string VersionAudit::name_of(sim::ProcessId process) const {
    const char* version = version_of(process).name();
    if (process.value < lives_.size())
        return fmt::format("{} ({})", scene_.settings.servers[process.value - 1], version);
    const std::vector<std::string>& clients = scene_.settings.clients;
    const std::size_t client = process.value - lives_.size();
    return fmt::format("{} ({})", client < clients.size() ? clients[client] : "a client", version);
}

bool VersionAudit::names_clusters() const {
    return Version{world::is_old_in(scene_.settings, true)}.has_client();
}

/// Not the judge of HTTP, whose first objection may be to an old server's answer, and hide this
/// one.
template <class Checks>
void VersionAudit::judge(sim::ProcessId process, const Checks& checks) {
    if (scene_.is_audited)
        world::audited(scene_.recorder, properties::PropertyId::Audit1, process, checks);
}

void VersionAudit::check_request(sim::ProcessId server, sim::ProcessId caller, const Call& call,
                                 const Text& text) {
    if (!call.of_library && !call.is_at_limits) return;
    const Version own = version_of(server);
    judge(server, [&] {
        if (call.of_library) {
            const std::string wrong = misreading(
                own.read_request(text, scene_.groups.size()),
                meaning_of(call, call.lock ? scene_.settings.locks[call.lock.value - 1] : ""));
            LOCKSTEP_DEMAND(kinds::call_is_understood, wrong.empty(),
                            "it runs the {} version, and reads {} {} of {} with {}", own.name(),
                            text.method, text.target, name_of(caller), wrong);
        } else if (is_mixed && !own.is_old) {
            // The probes' result is the same in all runs. Only runs with crowds report it, so that
            // an intended difference leaves the audits of the other runs at work.
            const LimitFindings& probed = probe_limits();
            const Facts read = own.read_request(text, scene_.groups.size());
            std::string shrunk = probed.shrunk;
            if (shrunk.empty() && read.contains("refusal")) {
                const Facts before = Version{true}.read_request(text, scene_.groups.size());
                if (!before.empty() && !before.contains("refusal")) shrunk = read.at("refusal");
            }
            LOCKSTEP_DEMAND(kinds::limits_do_not_shrink, shrunk.empty(),
                            "it runs the new version, and refuses a call that the old version "
                            "accepts: {}",
                            shrunk);
            LOCKSTEP_DEMAND(kinds::answer_is_understood, probed.misread.empty(),
                            "it runs the new version, and {}", probed.misread);
        }
    });
}

void VersionAudit::check_answer(sim::ProcessId client, sim::ProcessId server,
                                const holder::Call& call, const Answer& meant,
                                const holder::Answer& read) {
    if (!meant.flaw.empty()) return;  // HttpAudit objects
    judge(client, [&] {
        const auto demand = [&](bool is_right, const std::string& how) {
            LOCKSTEP_DEMAND(kinds::answer_is_understood, is_right,
                            "it runs the {} version, and reads the answer {} of {} to its {} {}",
                            version_of(client).name(), meant.status, name_of(server),
                            sides::enumerator_name(call.verb), how);
        };
        if (!fits_status(meant.status, read.kind))
            demand(false, "as " + sides::enumerator_name(read.kind));
        if (!meant.ok()) return;
        using Asked = holder::Call::Verb;
        Facts ours = success_facts(read, call.verb == Asked::OpenSession);
        Facts theirs = success_facts(meant, call.verb == Asked::OpenSession);
        if (call.verb != Asked::Acquire && call.verb != Asked::Watch) ours.erase("token");
        if (fits_lease(meant.valid_for, read.valid_for)) ours.erase("lease");
        if (call.verb == Asked::Watch) {
            ours.insert({{"holder", read.holder}, {"value", read.value}});
            theirs.insert({{"holder", meant.holder}, {"value", meant.value}});
        }
        if (ours != theirs) {
            const std::string wrong = misreading(ours, theirs);
            demand(wrong.empty(), "with " + wrong);
        }
        // A server that joins may answer before its log names the members.
        const bool knows_members =
            scene_.groups[0].first.votes(server) && !scene_.groups.has_lost_disk(server);
        if (call.wants_members && names_clusters())
            demand(!read.cluster.empty() && (!read.members.empty() || !knows_members),
                   "without the cluster's name or members");
    });
}

/// This version's node::Links writes all frames. So the old version writes an old sender's again.
void VersionAudit::check_link_frame(const node::Config& receiver, sim::ProcessId sender,
                                    std::string_view frame, bool is_greeting) {
    const Version own = version_of(receiver.self);
    const Version other = version_of(sender);
    if (own.is_old == other.is_old || frame.empty()) return;
    judge(receiver.self, [&] {
        std::string written;
        std::string unused;
        const Facts meant = other.read_link_frame(receiver, frame, is_greeting, written);
        if (written.empty()) return;  // it has gone astray, or its sender has restarted since
        const Facts read =
            own.read_link_frame(receiver, other.is_old ? written : frame, is_greeting, unused);
        const std::string wrong =
            read.contains("refusal") ? read.at("refusal") : misreading(read, meant);
        LOCKSTEP_DEMAND(kinds::greeting_is_understood, wrong.empty(),
                        "it runs the {} version, and misreads the {} of {}: {}", own.name(),
                        is_greeting ? "greeting" : "list of addresses", name_of(sender), wrong);
    });
}

void VersionAudit::note_frame(const node::Config& receiver, sim::ProcessId sender,
                              std::string_view frame) {
    if (!is_mixed || !scene_.recorder.keeps_notes()) return;
    const Version own = version_of(receiver.self);
    if (own.is_old == version_of(sender).is_old) return;
    const Facts meant = version_of(sender).read_letter(receiver, frame);
    if (!meant.contains("message")) return;
    const Facts read = own.read_letter(receiver, frame);
    const std::string wrong = read.contains("refusal") ? "as malformed" : misreading(read, meant);
    if (!wrong.empty())
        scene_.recorder.note_as(world::NoteKind::Misreading, receiver.self,
                                "reads the {} of {} {}{}", meant.at("message"), name_of(sender),
                                read.contains("refusal") ? "" : "with ", wrong);
}

void VersionAudit::note_entries(sim::ProcessId server, std::span<const node::Effects::Write> writes,
                                std::span<const node::Effects::Report> reports) {
    if (!is_mixed || !scene_.recorder.keeps_notes() || has_noted_entry_) return;
    for (const node::Effects::Write& write : writes)
        for (const raft::Entry& entry : write.persist.entries)
            if (const auto order = lock::decode_order(entry.command.bytes()))
                entries_[{write.group, entry.term, entry.index}].order =
                    fmt::format(" ({}{}{:.60})", sides::enumerator_name(order->kind),
                                order->name.empty() ? "" : " ", order->name.text());
    for (; !reports.empty() && !has_noted_entry_; reports = reports.subspan(1)) {
        const auto* applied = std::get_if<events::Applied>(&reports.front().event);
        if (applied == nullptr) continue;
        Entry& entry = entries_[{reports.front().group, applied->term, applied->index}];
        const std::string outcome = events_text(outcome_of_entry(reports));
        if (entry.first_applier.empty())
            entry = {entry.order, name_of(server), outcome, applied->state_hash};
        if (entry.state_hash == applied->state_hash) continue;
        has_noted_entry_ = true;
        scene_.recorder.note_as(world::NoteKind::Misreading, server,
                                "applies entry {}{} with the outcome \"{}\"; {} had {}",
                                applied->index.value, entry.order, outcome, entry.first_applier,
                                outcome == entry.outcome ? "the same outcome, but another state"
                                                         : '"' + entry.outcome + '"');
    }
}

std::vector<events::Event> outcome_of_entry(std::span<const node::Effects::Report> reports) {
    std::vector<events::Event> outcome;
    for (const node::Effects::Report& report : reports.subspan(1)) {
        if (std::holds_alternative<events::Applied>(report.event)) break;
        if (comes_from_table(report.event)) outcome.push_back(report.event);
    }
    return outcome;
}

}  // namespace lockstep::services::lockstepd
