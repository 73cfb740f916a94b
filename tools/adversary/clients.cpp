// The layer `client`: the layer `node`, called by the logic of lockstep::Client and of
// `lockstepctl lock`. Each call, hang-up and answer is a message that the scheduler owns.
#include "core/base/in_seconds.hpp"
#include "core/holder/http.hpp"
#include "tools/adversary/applications.hpp"
#include "tools/adversary/client_checker.hpp"
#include "tools/adversary/nodes.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <optional>
#include <utility>

namespace lockstep::adversary::kinds {
const Promise hangs_up_twice{Audit1, "hangs-up-twice", harms::confused,
                             "a client that still counts a finished call as open"};
const Promise unknown_address{Audit1, "unknown-address", harms::confused,
                              "a client that misreads the list of members"};
const Promise no_pause{Cost5, "no-pause", harms::load,
                       "a client that repeats its calls without a pause"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {
namespace {

/// A client with six requests and five servers that all fail makes a third of these in a second.
constexpr std::uint64_t most_calls_in_a_second = 600;
/// docs/server/client.md: a shorter lease need not survive a connection that dies silently.
constexpr Duration shortest_lease_for_dead_connections = milliseconds(1'500);
/// TCP's keepalive ends a dead connection within the minute that docs/server/service.md names.
constexpr Duration keepalive = seconds(60);
/// The longest pause between a client's retries (docs/server/client.md).
constexpr Duration longest_backoff = seconds(10);

bool ends_with_connection(const holder::Call& call) {
    return call.verb == holder::Call::Verb::Acquire && call.wait.ns > 0 && !call.keeps_place;
}

HttpCall meaning_of(const holder::Call& call, const Process& process, const Stage& stage) {
    // In the order of holder::Call::Verb.
    constexpr std::array verbs{Verb::OpenSession, Verb::RenewSession, Verb::CloseSession,
                               Verb::Acquire,     Verb::Renew,        Verb::Release,
                               Verb::Watch};
    const std::vector<std::string>& locks = stage.settings.locks;
    const auto lock = static_cast<std::size_t>(std::ranges::find(locks, call.lock) - locks.begin());
    holder::CallText text = holder::text_of(call, stage.settings.clients[process.caller]);
    return {.verb = verbs.at(static_cast<std::size_t>(call.verb)),
            .caller = process.caller,
            .process = process.number,
            .lock = lock % locks.size(),
            .token = call.token,
            .session = call.session,
            .lease = call.lease,
            .wait = call.wait,
            .at_least = call.at_least,
            .value = call.value,
            .keeps_place = call.keeps_place,
            .partial = true,
            .after_at_least = call.after_at_least,
            .wants_members = call.wants_members,
            .method = text.method,
            .target = std::move(text.target),
            .body = std::move(text.body),
            .key = call.key};
}

/// It has all locks to give, and knows no grant or session of ours. As docs/server/http.md says, it
/// names itself only if it is asked to.
holder::Answer answer_of_second_cluster(const holder::Call& call) {
    using enum holder::Call::Verb;
    const bool agrees = call.verb == OpenSession || call.verb == Acquire || call.verb == Watch;
    const char* const members =
        agrees
            ? R"("opened":true,"acquired":true,"changed":true,"sessionId":"77777","fencingToken":77777,"validForMs":77777,"holder":{"fencingToken":77777})"
            : R"("renewed":false,"released":false,"closed":false,"error":"unknown")";
    return holder::read_answer(call, agrees ? 200 : 409,
                               fmt::format("{{{}{}}}", members,
                                           call.wants_members ? R"(,"cluster":"another")" : ""))
        .answer;
}

class Clients final : public Nodes {
public:
    explicit Clients(Stage& run) : Nodes(run), seats_(run.settings.clients.size() + 1) {}

private:
    /// Where one process runs after the other. Every third seat runs jobs, and the last observes.
    struct Seat {
        std::unique_ptr<Application> application;
        std::vector<std::size_t> open{};  ///< its connections that await an answer
        sim::SimTime second{};            ///< the start of the second in which it made `calls`
        std::uint64_t calls = 0;
        /// The connections that it keeps for later calls, oldest first. True if one is dead.
        std::vector<std::pair<NodeId, bool>> idle{};
    };
    /// One call. Packet::call is its place, from one.
    struct Connection {
        Seat* seat;  ///< null once the client has stopped waiting for the answer
        holder::Call call;
        NodeId server;
        NodeId client;
        LocalTime timeout;
        std::optional<std::size_t> number{};  ///< at the HttpChecker; empty if it was refused
        bool hung_up = false;                 ///< the server has noticed that
        bool dead = false;                    ///< nothing passes, and neither end knows
        holder::Answer answer{};
        sim::SimTime answer_due = sim::SimTime::never();  ///< while a slow answer is under way
    };

    void act(Move::Kind kind, Host& host, Choices& choices) override;
    void receive(Host& host, Packet packet) override;
    std::string describe(const Packet& packet) const override;
    void on_response(std::size_t number, const node::Response& response) override;
    sim::SimTime others_due() const override;
    void on_time() override;
    void on_fault_free() override;
    void on_end() override;
    bool is_idle() const override;
    bool is_changing() const override { return is_overloaded() || Nodes::is_changing(); }
    /// A revocation may rightly take a lock from its holder, which an application cannot tell.
    bool has_users() const override { return !has_revoked_; }
    UserCopies copy_users() override;
    void play_what_ifs(const Connection& connection, const Packet& packet);

    ClientChecker& client_checker() {
        return checker_ ? *checker_ : checker_.emplace(stage, http());
    }
    NodeId server_for(const holder::Call& call, const Process& process) const;
    bool can_learn_from(const HttpCall& call) const;
    void start_process(Seat& seat, Choices& choices);
    void kill(Seat& seat, Choices& choices);
    void forget_connections();
    void overload(Choices& choices);
    bool is_overloaded() const { return stage.now.time < overloaded_until_; }
    void slow_down(Choices& choices);
    void lose_routes(Choices& choices);
    void run(Seat& seat);
    void carry_out(Seat& seat);
    void connect(Seat& seat, const holder::Call& call);
    void post(std::size_t place, Packet::Part part);
    void close(std::size_t place);
    void answer(std::size_t place, const holder::Answer& answer);

    std::optional<ClientChecker> checker_;
    std::vector<Seat> seats_;
    std::deque<Connection> connections_;
    std::vector<std::size_t> places_;  ///< by the HttpChecker's number; from one, and zero for none
    std::optional<sim::SimTime> forgotten_;  ///< when the firewall last forgot the connections
    sim::SimTime overloaded_until_;
    bool has_revoked_ = false;
    /// If true, a client that connects to a server in `unreachable_` reaches a different cluster.
    bool has_second_cluster_ = false;
    Servers unreachable_ = 0;  ///< the servers that no client can reach
};

void Clients::act(Move::Kind kind, Host& host, Choices& choices) {
    using enum Move::Kind;
    // A revocation takes a lock from its holder, for which a future would blame the servers.
    if (kind == Revoke && what_ifs.in(stage.settings)) return;
    has_revoked_ = has_revoked_ || kind == Revoke;
    if (kind == Open || kind == Read || kind == Revoke || kind == Stop)
        return Nodes::act(kind, host, choices);
    if (kind == Forget && overloads.in(stage.settings)) return overload(choices);
    if (kind == Forget) return forget_connections();
    if (kind == Slow && one_address.in(stage.settings)) return lose_routes(choices);
    if (kind == Slow) return slow_down(choices);
    if (kind != Acquire && kind != Release && kind != Cancel && kind != Close && kind != Watch)
        return;
    on_time();
    const std::size_t drawn = kind == Watch ? seats_.size() - 1 : choices.below(seats_.size() - 1);
    Seat& seat = seats_[stage.subject ? 0 : drawn];
    if (!seat.application && (kind == Acquire || kind == Watch)) start_process(seat, choices);
    if (!seat.application) return;
    if (kind != Close)
        seat.application->act(kind, choices);
    else if (choices.rarely(3))
        return kill(seat, choices);
    else
        seat.application->leave();
    run(seat);
}

void Clients::start_process(Seat& seat, Choices& choices) {
    const auto place = static_cast<std::size_t>(&seat - seats_.data());
    seat.application = &seat == &seats_.back() ? make_observer(stage, client_checker(), 0)
                       : place % 3 == 2        ? make_job(stage, client_checker(), place, choices)
                                               : make_library_user(stage, client_checker(), place);
    seat.idle.clear();
    Process& process = seat.application->process;
    for (const NodeId server : given_servers(stage, process)) process.knows |= only(server);
    process.has_used = process.knows;
}

/// New connections work, so this is no excuse. But no client could keep its locks if each retry
/// died, too, or took long.
void Clients::forget_connections() {
    const Duration lease = stage.settings.ttl;
    if (lease < shortest_lease_for_dead_connections) return;
    if (forgotten_ > stage.now.time - lease || client_checker().answer_time > lease / 10) return;
    forgotten_ = stage.now.time;
    stage.tell(NoteKind::Fault, {},
               "FAULT: a firewall forgets the open connections of all clients");
    for (Seat& seat : seats_) {
        for (auto& [server, dead] : seat.idle) dead = true;
        for (const std::size_t place : seat.open) {
            Connection& connection = connections_[place];
            Process& process = seat.application->process;
            connection.dead = true;
            connection.timeout = std::min(connection.timeout, seat.application->now() + keepalive);
            process.met_dead_connection = stage.now.time;
            if (connection.call.verb == holder::Call::Verb::Acquire) process.has_left_call = true;
            if (ends_with_connection(connection.call))
                process.dead_wait_until = seat.application->simulated(connection.timeout);
        }
    }
}

/// Simulates an overload: the servers close idle connections, and answer no new handshakes. The
/// clients back off, so acquires and releases may be late for a while. Renewals must stay on time.
void Clients::overload(Choices& choices) {
    if (is_overloaded()) return;
    const Duration lasts =
        std::min(stage.settings.ttl, longest_backoff) / std::int64_t(1 + choices.below(8));
    overloaded_until_ = stage.now.time + lasts;
    end_calm();
    stage.tell(NoteKind::Fault, {}, "FAULT: no server finishes a TLS handshake for {}",
               span_in_seconds(lasts));
    for (Seat& seat : seats_) seat.idle.clear();
}

void Clients::slow_down(Choices& choices) {
    // docs/server/client.md: after 5 s, the client tries a new connection.
    constexpr Duration slowest_answer = milliseconds(4500);
    constexpr std::array<std::int64_t, 4> percent_of_lease{7, 18, 0, 0};
    const std::int64_t percent = percent_of_lease.at(choices.below(percent_of_lease.size()));
    const Duration time = std::min(stage.settings.ttl * percent / 100, slowest_answer);
    client_checker().set_answer_time(time);
    stage.tell(NoteKind::Fault, {}, "FAULT: from now on, each answer takes {} to reach its client",
               span_in_seconds(time));
}

/// The servers still reach each other, so a client that knows another one must be served.
void Clients::lose_routes(Choices& choices) {
    unreachable_ = choices.below(Servers{1} << stage.settings.servers.size()) << 1;
    has_second_cluster_ = choices.rarely(2);
    for (NodeId id(1); id.value <= stage.settings.servers.size(); id = id.next())
        if ((unreachable_ & only(id)) != 0)
            stage.tell(NoteKind::Fault, id, "FAULT: {}",
                       has_second_cluster_
                           ? "for the clients, its address leads to another cluster from now on"
                           : "refuses all clients from now on");
}

/// The servers notice a process that is killed, but not a machine that loses power.
void Clients::kill(Seat& seat, Choices& choices) {
    Process& process = seat.application->process;
    const bool silently = choices.rarely(2);
    stage.tell(NoteKind::Fault, stage.caller_id(process.caller), "FAULT: {}",
               silently ? "loses power" : "is killed");
    process.answers_for_grants = false;
    seat.application->die();
    for (const std::size_t place : std::exchange(seat.open, {})) {
        connections_[place].seat = nullptr;
        if (!silently) post(place, Packet::Part::HangUp);
    }
    seat.application.reset();
}

void Clients::run(Seat& seat) {
    Application& application = *seat.application;
    application.machine().tick(application.now(), application.effects);
    carry_out(seat);
}

void Clients::carry_out(Seat& seat) {
    Application& application = *seat.application;
    application.follow();
    const holder::Effects due = std::exchange(application.effects, {});
    for (const holder::CallId id : due.hang_ups) {
        const auto has_id = [&](std::size_t place) { return connections_[place].call.id == id; };
        const auto found = std::ranges::find_if(seat.open, has_id);
        LOCKSTEP_PROMISE(stage, kinds::hangs_up_twice, found != seat.open.end(),
                         "a client hangs up on a call that is not open");
        post(*found, Packet::Part::HangUp);
        close(*found);
    }
    for (const holder::Call& call : due.calls) connect(seat, call);
    if (!application.has_left()) return;
    while (!seat.open.empty()) close(seat.open.back());
    seat.application.reset();
}

NodeId Clients::server_for(const holder::Call& call, const Process& process) const {
    if (call.address.empty()) return given_servers(stage, process).at(call.server);
    for (NodeId id(1); id.value <= stage.settings.servers.size(); id = id.next())
        if (HttpCallers::address_of(id) == call.address) return id;
    throw Broken(kinds::unknown_address,
                 fmt::format("a client calls {}, which no member has ever had", call.address));
}

/// docs/server/client.md: a client learns of the members with each renewal or watch.
bool Clients::can_learn_from(const HttpCall& call) const {
    return call.fate.status == 200 && stage.fault_free_since <= call.fate.sent.time &&
           (call.verb == Verb::Renew || call.verb == Verb::RenewSession ||
            call.verb == Verb::Watch);
}

void Clients::connect(Seat& seat, const holder::Call& call) {
    const Application& application = *seat.application;
    Process& process = application.process;
    if (stage.now.time >= seat.second + seconds(1)) {
        seat.second = stage.now.time;
        seat.calls = 0;
    }
    LOCKSTEP_PROMISE(stage, kinds::no_pause, ++seat.calls <= most_calls_in_a_second,
                     "{} makes {} calls within a second", stage.settings.clients[process.caller],
                     seat.calls);
    const NodeId server = server_for(call, process);
    const std::size_t place = connections_.size();
    Connection& connection = connections_.emplace_back(Connection{
        &seat, call, server, stage.caller_id(process.caller), application.now() + call.patience});
    seat.open.push_back(place);
    if (call.fresh) seat.idle.clear();
    const auto idle = std::ranges::find(seat.idle, server, &std::pair<NodeId, bool>::first);
    if (idle != seat.idle.end()) {
        connection.dead = idle->second;
        seat.idle.erase(idle);
    }
    if (connection.dead) process.met_dead_connection = stage.now.time;
    if (is_overloaded()) {
        connection.answer = {.kind = holder::Answer::Kind::NotSent, .is_overloaded = true};
        return post(place, Packet::Part::Answer);
    }
    // A server that is no member has not been started yet, or has been turned off.
    if ((members() & ~unreachable_ & only(server)) == 0) {
        connection.answer.kind = holder::Answer::Kind::NotSent;
        // Only a client that knows its own cluster can notice an answer from another one.
        if (has_second_cluster_ && (unreachable_ & only(server)) != 0 && process.has_met_cluster)
            connection.answer = answer_of_second_cluster(call);
        return post(place, Packet::Part::Answer);
    }
    const std::size_t number = http().on_sent(meaning_of(call, process, stage), server);
    connection.number = number;
    places_.resize(number + 1);
    places_[number] = place + 1;
    post(place, Packet::Part::Call);
}

void Clients::post(std::size_t place, Packet::Part part) {
    const Connection& connection = connections_[place];
    if (connection.dead) return;
    send({.from = connection.client,
          .to = connection.server,
          .kind = part == Packet::Part::Answer ? Packet::Reply : Packet::Request,
          .call = place + 1,
          .part = part});
}

void Clients::close(std::size_t place) {
    Connection& connection = connections_[place];
    if (connection.dead && ends_with_connection(connection.call))
        connection.seat->application->process.dead_wait_until = stage.now.time;
    std::erase(std::exchange(connection.seat, nullptr)->open, place);
}

void Clients::answer(std::size_t place, const holder::Answer& answer) {
    Seat& seat = *connections_[place].seat;
    Application& application = *seat.application;
    close(place);
    application.machine().on_answer(connections_[place].call.id, answer, application.now(),
                                    application.effects);
    carry_out(seat);
}

UserCopies Clients::copy_users() {
    UserCopies copies;
    for (const Seat& seat : seats_) {
        if (!seat.application) continue;
        const Process& process = seat.application->process;
        Connections connections{stage.caller_id(process.caller),
                                stage.settings.clients[process.caller],
                                owner_of(stage, process.caller), given_servers(stage, process)};
        for (const std::size_t place : seat.open)
            connections.open[connections_[place].call.id] = {connections_[place].server,
                                                             connections_[place].timeout};
        std::optional<User> user = seat.application->copy(connections);
        if (!user) continue;
        user->knows_a_member = (process.knows & members()) != 0;
        for (const auto& [lock, request] : user->requests)
            copies.highest[lock] = std::max(copies.highest[lock], request.token);
        copies.users.push_back(*std::move(user));
    }
    copies.new_client = [this](NodeId id, Duration lease) {
        Connections connections{
            id, fmt::format("further-{}", id.value), owner_of(stage, id.value), {}};
        for (NodeId server(1); server.value <= stage.settings.servers.size();
             server = server.next())
            if ((members() & only(server)) != 0) connections.given.push_back(server);
        return make_further_client(stage, std::move(connections), lease);
    };
    return copies;
}

void Clients::play_what_ifs(const Connection& connection, const Packet& packet) {
    using enum holder::Call::Verb;
    const holder::Call& call = connection.call;
    if (!connection.number || connection.answer.kind != holder::Answer::Kind::Yes ||
        (call.verb != Acquire && call.verb != Renew && call.verb != RenewSession) ||
        !connection.seat->application->copy({}))
        return;
    before_answer(
        {connection.server, connection.client, Message::Answer{call.id, connection.answer}},
        call.verb == Acquire ? Gain::Grant : Gain::MoreTime,
        http().calls()[*connection.number].fate.sent.time < stage.now.time, describe(packet));
}

void Clients::receive(Host& host, Packet packet) {
    if (packet.call == 0) return Nodes::receive(host, std::move(packet));
    const std::size_t place = packet.call - 1;
    Connection& connection = connections_[place];
    if (packet.part == Packet::Part::Answer) {
        if (connection.seat == nullptr || connection.dead) return;
        if (awaits_answer()) play_what_ifs(connection, packet);
        Process& process = connection.seat->application->process;
        // A client's pause begins when it learns of the failure, which may be long after its call.
        if (connection.answer.is_overloaded)
            process.hold_up(stage.now.time + longest_backoff + stage.soon());
        if (connection.number) {
            connection.seat->idle.emplace_back(connection.server, false);
            if (connection.answer.decides())
                client_checker().on_decision(process, connection.server);
            if (can_learn_from(http().calls()[*connection.number])) process.knows |= stage.members;
        } else if ((members() & only(connection.server)) != 0 ||
                   connection.answer.is_of_other_cluster) {
            client_checker().on_wrong_address(process, connection.server,
                                              connection.answer.is_of_other_cluster);
        }
        return answer(place, connection.answer);
    }
    if (!connection.number) return;
    if (packet.part == Packet::Part::Call) take_call(host, *connection.number);
    connection.hung_up = connection.hung_up || packet.part == Packet::Part::HangUp;
    if (connection.hung_up) hang_up(host, *connection.number);
}

std::string Clients::describe(const Packet& packet) const {
    if (packet.call == 0) return Nodes::describe(packet);
    const std::optional<std::size_t>& number = connections_[packet.call - 1].number;
    if (!number) return "a refused connection";
    constexpr std::array parts{"", "the hang-up on ", "the answer to "};
    return fmt::format("{}call {}", parts.at(static_cast<std::size_t>(packet.part)),
                       cite_call(*number + 1));
}

void Clients::on_response(std::size_t number, const node::Response& response) {
    if (number >= places_.size() || places_[number] == 0) return;
    const std::size_t place = places_[number] - 1;
    Connection& connection = connections_[place];
    if (connection.seat == nullptr) return;
    // A limit of the service delays a call.
    if (response.status == 429 || (response.status == 503 && stage.is_fault_free()))
        connection.seat->application->process.hold_up(stage.now.time + stage.soon());
    connection.answer = holder::read_answer(connection.call, response.status, response.body).answer;
    if (const Duration time = client_checker().answer_time; time.ns > 0)
        connection.answer_due = stage.now.time + time;
    else
        post(place, Packet::Part::Answer);
}

sim::SimTime Clients::others_due() const {
    sim::SimTime first = sim::SimTime::never();
    for (const Seat& seat : seats_) {
        if (!seat.application) continue;
        LocalTime due = seat.application->due();
        for (const std::size_t place : seat.open) {
            due = std::min(due, connections_[place].timeout);
            first = std::min(first, connections_[place].answer_due);
        }
        first = std::min(first, seat.application->simulated(due));
    }
    return first;
}

void Clients::on_time() {
    for (Seat& seat : seats_) {
        for (const std::size_t place : std::vector(seat.open)) {
            if (connections_[place].answer_due <= stage.now.time) {
                connections_[place].answer_due = sim::SimTime::never();
                post(place, Packet::Part::Answer);
            }
            if (connections_[place].seat == nullptr ||
                connections_[place].timeout > seat.application->now())
                continue;
            post(place, Packet::Part::HangUp);
            answer(place, {});
        }
        // Like the real driver, it gives the machine no tick that the machine has not asked for.
        if (seat.application && seat.application->machine().wake_at() <= seat.application->now())
            run(seat);
        else if (seat.application)
            carry_out(seat);
    }
    client_checker().check();
}

/// Once the network works, TCP reports each connection whose call or answer was lost.
void Clients::on_fault_free() {
    // An operator may have added a learner that does not exist.
    const Servers existing = ((Servers{1} << stage.settings.servers.size()) - 1) << 1;
    stage.members &= existing & ~unreachable_;
    for (const Seat& seat : seats_)
        for (const std::size_t place : std::vector(seat.open)) {
            const Connection& connection = connections_[place];
            const bool lives =
                connection.number && (stage.members & only(connection.server)) != 0 &&
                std::ranges::contains(http().open_at(connection.server), *connection.number);
            if (lives || connection.seat == nullptr ||
                connection.answer_due != sim::SimTime::never())
                continue;
            post(place, Packet::Part::HangUp);
            answer(place, {});
        }
}

void Clients::on_end() {
    // The calm must last for long enough to show what the faults have left behind.
    run_for(stage.settings.ttl * 2, [] { return false; });
    for (Seat& seat : seats_) {
        if (!seat.application) continue;
        seat.application->leave();
        run(seat);
    }
}

bool Clients::is_idle() const {
    const auto runs = [](const Seat& seat) { return seat.application != nullptr; };
    return std::ranges::none_of(seats_, runs) && Nodes::is_idle();
}

}  // namespace

std::unique_ptr<Cluster> make_clients(Stage& stage) {
    return std::make_unique<Clients>(stage);
}

}  // namespace lockstep::adversary
