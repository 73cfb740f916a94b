#include "extras/models/kv/consensus.hpp"

#include "core/base/assert.hpp"
#include "core/raft/replica.hpp"
#include "scenarios/world/raft_payload.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace lockstep::kv {
namespace {

/// How often a leader looks for more expired records while an expiry is not committed.
constexpr Duration look_again = milliseconds(100);

template <class T>
Blob encoded(const T& value) {
    Writer out;
    world::write_field(out, value);
    return Blob::copy_of(out.bytes());
}

template <class T>
T decoded(const Blob& blob) {
    Reader in(blob.bytes());
    T value;
    world::read_field(in, value);
    LOCKSTEP_ASSERT(in.done(), "{} bytes of the log have a valid checksum but no content",
                    blob.size());
    return value;
}

}  // namespace

ConsensusMember::ConsensusMember(sim::Process& process, ConsensusOptions options,
                                 ConsensusReports& reports)
    : process_(process),
      options_(std::move(options)),
      reports_(reports),
      log_(
          process,
          [this](const events::Event& event) {
              if (reports_.on_disk) reports_.on_disk(process_.id(), event);
          },
          [this](PersistId id) { step(raft::Persisted{id}); }) {}

ConsensusMember::~ConsensusMember() = default;

void ConsensusMember::start(sim::Process&) {
    log_.use_ideal_disk();
    log_.open([this](raft::Stored stored) { begin(std::move(stored)); });
}

void ConsensusMember::begin(raft::Stored stored) {
    if (stored.snapshot.index.value > 0) table_ = Table(decoded<Image>(stored.snapshot.state));
    applied_ = stored.snapshot.index;
    replica_ = std::make_unique<raft::Replica>(
        options_.raft, std::move(stored), Prng(process_.prng().next()), process_.now(), effects_);
    pump();
}

/// Starts to track the request and its timeout. Returns false if the caller must drop the request,
/// because an earlier refresh of the same key is still waiting for the leader.
bool ConsensusMember::open_request(sim::ProcessId client, const Request& request) {
    const Transaction& transaction = request.transaction;
    OpenRequest open{process_.now() + options_.request_timeout,
                     options_.fails_with_leader || !transaction.writes()};
    if (options_.refreshes_in_turn && transaction.refreshes() && !transaction.writes()) {
        const std::string& key = transaction.then.front().key;
        for (const auto& [id, earlier] : requests_)
            if (earlier.refreshed == key) return false;
        if (known_leader_ && known_leader_ != process_.id())
            open = {open.due, false, key, known_leader_};
    }
    requests_[{client, request.id}] = open;
    fail_requests(replica_ ? process_.now() : LocalTime::never());
    return true;
}

void ConsensusMember::on_message(sim::Process&, sim::Envelope& message) {
    if (options_.request_timeout > Duration{} && message.payload.holds<Request>() &&
        !open_request(message.from, message.payload.get<Request>()))
        return;
    if (!replica_ || log_.failed()) return;
    if (message.payload.holds<raft::Message>()) {
        step(raft::Receive{message.from, std::move(message.payload.get<raft::Message>())});
    } else if (message.payload.holds<Request>()) {
        Request& request = message.payload.get<Request>();
        take({process_.id(),
              process_.life(),
              message.from,
              request.id,
              std::move(request.transaction),
              {},
              0});
        pump();
    } else if (message.payload.holds<Command>()) {
        const Command& command = message.payload.get<Command>();
        if (replica_->leads())
            take(command);
        else if (options_.refreshes_in_turn && command.transaction.refreshes())
            answer(command, {0, {}, 0, true, {}});
        pump();
    } else if (message.payload.holds<Relay>()) {
        Relay& relay = message.payload.get<Relay>();
        reply_to(relay.client, std::move(relay.reply));
    } else if (message.payload.holds<Watch>()) {
        add_watch(message.from, message.payload.get<Watch>());
    }
}

void ConsensusMember::add_watch(sim::ProcessId client, const Watch& watch) {
    if (!options_.unreliable_watches || process_.prng().below(4) != 0)
        watchers_.add(process_, client, watch, table_);
    else if (process_.prng().below(2) == 0)
        process_.send(client, sim::Payload::make(Notice{watch.id, 0}));
}

void ConsensusMember::on_timer(sim::Process&, sim::TimerId timer) {
    if (timer == RequestTimer) return fail_requests(process_.now());
    if (!replica_ || log_.failed()) return;
    if (timer == ExpireTimer) {
        expire();
        pump();
    } else {
        step(raft::Tick{});
    }
}

void ConsensusMember::on_reset(sim::Process&, sim::ProcessId peer) {
    bool was_asked = false;
    for (auto& [request, open] : requests_) {
        if (open.waits_for != peer) continue;
        open.due = process_.now();
        was_asked = true;
    }
    if (was_asked) fail_requests(process_.now());
    if (peer == known_leader_) on_leader_lost();
    step(raft::LinkReset{peer});
}

void ConsensusMember::step(raft::Input&& input) {
    if (!replica_ || log_.failed()) return;
    replica_->step(std::move(input), process_.now(), effects_);
    pump();
}

/// Carries out what the replica wants.
void ConsensusMember::pump() {
    if (effects_.install.index.value > 0) {
        table_ = Table(decoded<Image>(effects_.install.state));
        applied_ = effects_.install.index;
    }
    for (const raft::Entry& entry : effects_.committed) apply(entry);
    lead();
    for (const raft::Confirmation& one : effects_.confirmed) answer_confirmed(one);
    if (std::exchange(known_leader_, replica_->leader()) != replica_->leader()) on_leader_lost();
    compact_if_due();
    for (raft::Send& send : effects_.send)
        process_.send(send.to, sim::Payload::make(std::move(send.message)));
    if (!effects_.persist.empty()) log_.write(effects_.persist);
    effects_.clear();
    process_.set_timer(RaftTimer, replica_->wake_at());
}

/// Handles a request as the server that got it from the client, or as the leader.
void ConsensusMember::take(const Command& command) {
    const bool writes = command.transaction.writes() || !command.expired.empty();
    if (!writes && !command.transaction.refreshes() && options_.local_reads) {
        std::vector<Change> none;
        return answer(command, {0, table_.execute(command.transaction, now(), none), 0, false, {}});
    }
    if (!writes && !command.transaction.then.empty() &&
        command.transaction.then.front().what == Operation::Do::Local) {
        std::vector<Change> none;
        return answer(command,
                      reply_with(table_.execute(command.transaction, now(), none), applied_term_));
    }
    if (answers_alone(command.transaction)) {
        std::vector<Change> refreshed;
        Result result = table_.execute(command.transaction, now(), refreshed);
        answer(command, reply_with(std::move(result), replica_->term()));
        set_expire_timer();
    } else if (!replica_->leads()) {
        const NodeId leader = replica_->leader();
        if (leader && leader != process_.id())
            process_.send(leader, sim::Payload::make(Command(command)));
        else
            answer(command, {0, {}, 0, true, {}});
    } else if (writes) {
        (void)replica_->propose(encoded(command), process_.now(), effects_);
    } else {
        unconfirmed_.emplace(++last_context_, command);
        replica_->confirm(last_context_, process_.now(), effects_);
    }
}

/// A leader does not save a record whose time is over by its own clock.
bool ConsensusMember::answers_alone(const Transaction& transaction) const {
    const bool feels_leader = leads_ == replica_->term() ||
                              (paused_term_ == replica_->term() && process_.now() < unaware_until_);
    if (!options_.unconfirmed_refreshes || !feels_leader || transaction.then.size() != 1)
        return false;
    const Operation& operation = transaction.then.front();
    const auto found = table_.records().find(operation.key);
    return operation.what == Operation::Do::ListOwned ||
           (operation.what == Operation::Do::Refresh &&
            (found == table_.records().end() || now() < found->second.expires));
}

Reply ConsensusMember::reply_with(Result result, Term term) const {
    return {0, std::move(result), 0, false, {}, options_.tells_term ? term : Term()};
}

void ConsensusMember::answer(const Command& command, Reply reply) {
    if (!command.client) return;  // an expiry
    reply.id = command.id;
    if (command.server == process_.id())
        reply_to(command.client, std::move(reply));
    else
        process_.send(command.server, sim::Payload::make(Relay{command.client, std::move(reply)}));
}

void ConsensusMember::reply_to(sim::ProcessId client, Reply reply) {
    requests_.erase({client, reply.id});
    if (options_.drops_clients && known_leader_ && !reply.refused) clients_.insert(client);
    process_.send(client, sim::Payload::make(std::move(reply)));
}

void ConsensusMember::on_leader_lost() {
    for (const sim::ProcessId client : std::exchange(clients_, {}))
        reply_to(client, {0, {}, 0, true, {}});
    for (auto& [request, open] : requests_)
        if (open.needs_same_leader) open.due = process_.now();
    fail_requests(process_.now());
}

/// Refuses the open requests that are due by then, and sets the timer for the others.
void ConsensusMember::fail_requests(LocalTime due_by) {
    LocalTime next = LocalTime::never();
    for (const auto& [request, open] : std::map(requests_)) {
        if (open.due <= due_by)
            reply_to(request.first, {request.second, {}, 0, true, {}});
        else
            next = std::min(next, open.due);
    }
    if (next != LocalTime::never()) process_.set_timer(RequestTimer, next);
}

void ConsensusMember::answer_confirmed(const raft::Confirmation& confirmation) {
    const auto found = unconfirmed_.extract(confirmation.context);
    if (found.empty()) return;
    const Command& command = found.mapped();
    if (!confirmation.leads) return answer(command, {0, {}, 0, true, {}});
    const bool too_late =
        std::ranges::any_of(command.transaction.then, [this](const Operation& operation) {
            return operation.what == Operation::Do::Refresh && expired_.contains(operation.key);
        });
    if (too_late) return answer(command, {0, {false, table_.revision(), {}}, 0, false, {}});
    std::vector<Change> refreshed;
    answer(command,
           reply_with(table_.execute(command.transaction, now(), refreshed), replica_->term()));
    set_expire_timer();
}

void ConsensusMember::apply(const raft::Entry& entry) {
    applied_ = entry.index;
    applied_term_ = entry.term;
    if (entry.command.empty()) return;
    const auto command = decoded<Command>(entry.command);
    std::vector<Change> changes;
    if (command.expired.empty()) {
        Result result = table_.execute(command.transaction, now(), changes);
        if (command.server == process_.id() && command.life == process_.life())
            answer(command, reply_with(std::move(result), entry.term));
    } else {
        table_.expire(command.expired, command.created, now(), changes);
        expired_.erase(command.expired);
    }
    const bool first = entry.index > reports_.reported;
    if (first) reports_.reported = entry.index;
    for (const Change& change : changes) {
        if (first && reports_.on_change) reports_.on_change(process_.id(), change);
        watchers_.tell(process_, change);
    }
    set_expire_timer();
}

/// Notices when this server begins to lead, or leads no more.
void ConsensusMember::lead() {
    // etcd counts ticks, so after a pause its leader needs an election timeout to miss its quorum.
    const Duration idle = process_.now() - std::exchange(last_step_, process_.now());
    if (leads_ && idle > options_.raft.election_min) {
        paused_term_ = *leads_;
        unaware_until_ = process_.now() + options_.raft.election_min;
    }
    if (!replica_->committed_in_own_term()) {
        // The thread with the timers learns of this too late.
        if (leads_ && options_.late_expiries) find_expired();
        leads_.reset();
        expired_.clear();
        return;
    }
    if (leads_ == replica_->term()) return;
    leads_ = replica_->term();
    table_.restart_clock(now() + options_.extra_after_election);
    if (reports_.on_leader) reports_.on_leader(process_.id(), *leads_);
    set_expire_timer();
}

void ConsensusMember::compact_if_due() {
    if (applied_.value < replica_->first_index().value + options_.snapshot_every) return;
    const Blob state = encoded(table_.image());
    replica_->compact(applied_, state.hash(), state, process_.now(), effects_);
}

// Expiry. A record is found to have expired, and a little later this goes into the log.

void ConsensusMember::expire() {
    expire_at_ = LocalTime::never();
    for (const Command& expiry : expiries_)
        if (leads_ || options_.late_expiries) take(expiry);
    expiries_.clear();
    if (leads_) find_expired();
    set_expire_timer();
}

void ConsensusMember::find_expired() {
    for (const Item& item : table_.expired(now()))
        if (expired_.emplace(item.key, item.record.created).second)
            expiries_.push_back(
                {process_.id(), process_.life(), {}, 0, {}, item.key, item.record.modified});
    set_expire_timer();
}

void ConsensusMember::set_expire_timer() {
    LocalTime at = process_.now() + options_.expiry_lag;
    if (expiries_.empty()) {
        if (!leads_ || table_.next_expiry() == ServerTime::never()) {
            expire_at_ = LocalTime::never();
            return process_.cancel_timer(ExpireTimer);
        }
        const Duration left = table_.next_expiry() - now();
        at = process_.now() + std::max(left, expired_.empty() ? Duration{} : look_again);
    }
    // Each request comes here. If it could put the timer off, a busy leader would end nothing.
    expire_at_ = std::min(expire_at_, at);
    process_.set_timer(ExpireTimer, expire_at_);
}

}  // namespace lockstep::kv
