#include "tools/adversary/nodes.hpp"

#include "core/base/in_seconds.hpp"
#include "core/node/ask.hpp"
#include "properties/audit/backup_audit.hpp"
#include "tools/adversary/futures/http_processes.hpp"
#include "tools/adversary/http_checker.hpp"
#include "tools/adversary/mixed_options.hpp"
#include "tools/adversary/scale.hpp"
#include "tools/adversary/sent_kinds.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::adversary::kinds {
const Promise lease_not_timed{Lock3, "lease-not-timed", harms::ends_early,
                              "an answer that promises more time than the leader's timer has left",
                              properties::Rule::LeasesHaveOneEnd};
const Promise frame_unreadable{Audit1, "frame-unreadable", harms::no_locks,
                               "a message between servers that is not decoded as it was encoded"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {

Nodes::Nodes(Stage& run)
    : Cluster(run, static_cast<std::uint32_t>(shards.in(run.settings))),
      programs_(run.settings.servers.size()) {
    reader_.cluster = 1;
    reader_.groups = groups();
}

HttpChecker& Nodes::http() {
    if (http_) return *http_;
    std::vector<const RaftChecker*> logs;
    logs.reserve(groups());
    for (std::uint32_t group = 0; group < groups(); ++group) logs.push_back(&checker(group));
    http_ = std::make_unique<HttpChecker>(stage, std::move(logs));
    callers_ = std::make_unique<HttpCallers>(stage, *http_);
    return *http_;
}

raft::Stored Nodes::first_log() const {
    raft::Membership members = raft::Membership::of_voters(founders());
    for (raft::Member& member : members.members)
        member.address = HttpCallers::address_of(member.id);
    return server::first_state(std::move(members), first_index_of(stage.settings));
}

void Nodes::start(Host& host, std::vector<raft::Stored> logs) {
    node::Config config = reader_;
    config.self = host.id;
    config.address = HttpCallers::address_of(host.id);
    config.server = settings_of(host);
    config.call_timeout = config.change_timeout = stage.settings.election_max * 2;
    Program& program = programs_[host.id.value - 1];
    program.node = std::make_unique<node::Node>(std::move(config), std::move(logs), prng_of(host),
                                                node::Now{host.clock}, effects_);
    program.calls.clear();
    program.renewals.clear();
    program.stopping = false;
    http().on_start(host.id);
    collect(host);
}

void Nodes::tick(Host& host) {
    node_of(host).tick({host.clock}, effects_);
    collect(host);
}

void Nodes::receive(Host& host, Packet packet) {
    node_of(host).on_frame(packet.frame.bytes(), {host.clock}, effects_);
    collect(host);
}

void Nodes::persisted(Host& host, std::uint32_t group, PersistId id) {
    node_of(host).on_persisted(group, id, {host.clock}, effects_);
    collect(host);
}

void Nodes::reset_link(Host& host, NodeId peer) {
    node_of(host).on_link_reset(peer, {host.clock}, effects_);
    collect(host);
}

void Nodes::change(const raft::Change& requested, Host& leader, Choices& choices) {
    take_call(leader, http().on_sent(callers_->draw(requested, choices), leader.id));
}

void Nodes::act(Move::Kind kind, Host& host, Choices& choices) {
    if (kind == Move::Kind::Cancel) {
        const std::vector<std::size_t>& open = http().open_at(host.id);
        if (!open.empty()) hang_up(host, choices.recent(open));
    } else if (kind == Move::Kind::Stop) {
        if (std::exchange(programs_[host.id.value - 1].stopping, true)) return;
        stage.tell(NoteKind::Fault, host.id, "FAULT: gets SIGTERM");
        http().on_sigterm(host.id);
        node_of(host).leave({host.clock}, effects_);
        collect(host);
    } else if (std::optional<HttpCall> call = callers_->draw(kind, choices)) {
        // The server would only say that the call is invalid.
        if (std::max(call->lease, call->at_least) > node_of(host).config().server.ttl_max) return;
        if (call->changes_members()) end_calm();
        take_call(host, http().on_sent(*std::move(call), host.id));
    }
}

bool Nodes::is_changing() const {
    for (NodeId id(1); id.value <= programs_.size(); id = id.next())
        for (const std::size_t number : http_->open_at(id))
            if (http_->calls()[number].changes_members()) return true;
    return false;
}

void Nodes::take_call(Host& host, std::size_t number) {
    const HttpCall& call = http().calls()[number];
    std::vector<std::size_t>& own = programs_[host.id.value - 1].calls;
    own.push_back(number);
    const node::CallId id(calls_before(host) + own.size());
    const std::string owner = owner_of(stage, call.caller);
    node_of(host).on_request(
        id, {call.method, call.target, call.body, call.key, node::Role::Admin, owner}, {host.clock},
        effects_);
    http().on_arrival(number, host.clock, node_of(host).key_of(id));
    collect(host);
}

node::CallId Nodes::id_of_call(const Host& host, std::size_t number) const {
    const std::vector<std::size_t>& own = programs_[host.id.value - 1].calls;
    const auto place = static_cast<std::size_t>(std::ranges::find(own, number) - own.begin());
    return node::CallId(calls_before(host) + place + 1);
}

void Nodes::hang_up(Host& host, std::size_t number) {
    if (!std::ranges::contains(http().open_at(host.id), number)) return;
    http().on_hangup(number);
    node_of(host).on_hangup(id_of_call(host, number), {host.clock}, effects_);
    collect(host);
}

std::unique_ptr<ServerProcess> Nodes::copy_server(const Host& host) {
    std::vector<node::CallId> open;
    for (const std::size_t number : http().open_at(host.id))
        open.push_back(id_of_call(host, number));
    return copy_of(node_of(host), open, host.clock);
}

void Nodes::collect(Host& host) {
    if (stage.tells())
        for (const node::Effects::Report& report : effects_.reports)
            tell_event(host, report.group, report.event);
    const node::Node& node = node_of(host);
    for (std::uint32_t group = 0; group < groups(); ++group) {
        writes_.clear();
        for (node::Effects::Write& write : effects_.writes)
            if (write.group == group) writes_.push_back(std::move(write.persist));
        stepped(host, group, writes_);
        http().follow(host.id, group, node.server(group).table(), host.clock);
    }
    check_renewals(host);
    for (node::Effects::Frame& frame : effects_.frames) post(host, std::move(frame));
    const std::vector<std::size_t>& own = programs_[host.id.value - 1].calls;
    for (const node::Effects::Answer& answer : effects_.answers) {
        const std::uint64_t place = answer.call.value - calls_before(host) - 1;
        LOCKSTEP_PROMISE(stage, kinds::one_answer, place < own.size(),
                         "n{} answers a call that it has not got", host.id.value);
        const std::size_t number = own[place];
        if (const std::optional<HttpAnswer> told = http().on_answer(number, answer.response)) {
            callers_->learn(http().calls()[number], told->token, told->session);
            check_timer(http().calls()[number], *told);
            check_backup(host, http().calls()[number], *told);
        }
        on_response(number, answer.response);
    }
    effects_.clear();
    http().check_times(host.id, node, host.clock);
}

/// Judges each confirmation, as the layer `server` does. HttpChecker demands one behind each
/// answer.
void Nodes::check_renewals(const Host& host) {
    auto& renewals = programs_[host.id.value - 1].renewals;
    for (const auto& [group, event] : effects_.reports) {
        if (const auto* got = std::get_if<events::RenewalReceived>(&event); got && got->session)
            renewals[{group, got->sending}] = {stage.now.step,
                                               may_confirm_later(node_of(host).server(group))};
        const auto* answered = std::get_if<events::RenewalAnswered>(&event);
        if (answered == nullptr) continue;
        if (const auto requested = renewals.extract({group, answered->sending})) {
            const auto [step, is_held_back] = requested.mapped();
            checker(group).check_confirmation(host.id, step, step < stage.now.step && !is_held_back,
                                              "renews a lease");
        }
    }
}

/// Checks that the leader's timer runs at least as long as the lease that the answer promises. A
/// timer that is too short seldom fires, because the next renewal sets it again.
void Nodes::check_timer(const HttpCall& call, const HttpAnswer& answer) {
    if (call.verb != Verb::Acquire && call.verb != Verb::Renew) return;
    const Grant* grant =
        http().find(call.lock, call.verb == Verb::Renew ? call.token : answer.token);
    const std::uint32_t group = http().group_of(call.lock);
    const Host* newest = nullptr;
    for (NodeId id(1); id.value <= programs_.size(); id = id.next()) {
        const Host& host = host_of(id);
        if (!host.up) return;  // it may know of a later term
        const auto rank = [&](const Host& one) {
            return std::pair(replica(one, group).term(), replica(one, group).leads());
        };
        if (newest == nullptr || rank(host) > rank(*newest)) newest = &host;
    }
    if (grant == nullptr || newest == nullptr) return;
    const server::Server& leader = node_of(*newest).server(group);
    if (!leader.serves() || !leader.table().live(grant->session)) return;
    const Duration promised = call.fate.sent.time + answer.valid_for - stage.now.time;
    const Duration timed = leader.lease_end(grant->session) - newest->clock;
    LOCKSTEP_PROMISE(stage, kinds::lease_not_timed, promised.ns <= 0 || timed >= promised,
                     "{} {} promises a lease for another {}, but its leader n{} would end it "
                     "after {}",
                     call.method, call.target, span_in_seconds(promised), newest->id.value,
                     span_in_seconds(timed));
}

void Nodes::check_backup(const Host& host, const HttpCall& call, const HttpAnswer& answer) {
    if (call.verb != Verb::Backup) return;
    const server::Config& own = node_of(host).config().server;
    Duration longest = own.ttl_max;
    for (std::uint32_t group = 0; group < groups(); ++group)
        longest = std::max(longest, http().grants(group).longest_lease_since(call.fate.sent.step));
    try {
        audit::check_backup_covers(answer.lease_max, own.ttl_max, own.lock_delay);
        // Whichever server leads then chooses the delay after a lease.
        audit::check_backup_covers(answer.lease_max, longest, shortest_lock_delay(stage.settings));
    } catch (const audit::AuditViolation& violation) {
        stage.note_violation(violation.kind(), violation.what());
    }
}

void Nodes::post(const Host& host, node::Effects::Frame frame) {
    reader_.self = frame.to;
    auto letter = node::open_letter(frame.bytes.bytes(), reader_);
    LOCKSTEP_PROMISE(stage, kinds::frame_unreadable, letter, "n{} cannot read a frame of n{}: {}",
                     frame.to.value, host.id.value, letter.error().message);
    node::Content& content = letter.value().content;
    check_sent(*this, host.id, frame.to, content);
    Packet packet{.from = host.id, .to = frame.to, .group = letter.value().group};
    packet.frame = std::move(frame.bytes);
    if (auto* message = std::get_if<raft::Message>(&content)) packet.message = std::move(*message);
    if (std::holds_alternative<node::Ask>(content)) packet.kind = Packet::Request;
    if (std::holds_alternative<node::Reply>(content)) packet.kind = Packet::Reply;
    send(std::move(packet));
}

std::string Nodes::describe(const Packet& packet) const {
    node::Config reader = reader_;
    reader.self = packet.to;
    const auto letter = node::open_letter(packet.frame.bytes(), reader);
    if (packet.message || !letter) return Cluster::describe(packet);
    if (const auto* ask = std::get_if<node::Ask>(&letter.value().content))
        return fmt::format("the forwarded call {}, for term {}", ask->id % 1'000, ask->term.value);
    if (const auto* reply = std::get_if<node::Reply>(&letter.value().content))
        return fmt::format("the reply to its forwarded call {}", reply->id % 1'000);
    return "a wake-up for a waiting call";
}

std::unique_ptr<Cluster> make_nodes(Stage& stage) {
    return std::make_unique<Nodes>(stage);
}

}  // namespace lockstep::adversary
