// The layer `node`: all of lockstepd that is not IO, with HTTP callers.
#include "core/node/ask.hpp"
#include "core/node/node.hpp"
#include "scenarios/services/adversary/cluster.hpp"
#include "scenarios/services/adversary/http_callers.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::services::adversary {
namespace {

class Nodes final : public Cluster {
public:
    explicit Nodes(Stage& run)
        : Cluster(run, static_cast<std::uint32_t>(shards.in(run.settings))),
          programs_(run.settings.servers.size()) {
        reader_.cluster = 1;
        reader_.groups = groups();
    }

private:
    struct Program {
        std::unique_ptr<node::Node> node;
        /// The calls to this life. As in lockstepd, each life counts its node::CallId from one.
        std::vector<std::size_t> calls;
        bool stopping = false;
    };

    node::Node& node_of(const Host& host) const { return *programs_[host.id.value - 1].node; }
    HttpCallers& callers();

    raft::Stored first_log() const override;
    void start(Host& host, std::vector<raft::Stored> logs) override;
    const raft::Replica& replica(const Host& host, std::uint32_t group) const override {
        return node_of(host).server(group).replica();
    }
    LocalTime wake_at(const Host& host) const override { return node_of(host).wake_at(); }
    void tick(Host& host) override {
        node_of(host).tick({host.clock}, effects_);
        collect(host);
    }
    void receive(Host& host, Packet packet) override {
        node_of(host).on_frame(packet.frame.bytes(), {host.clock}, effects_);
        collect(host);
    }
    void persisted(Host& host, std::uint32_t group, PersistId id) override {
        node_of(host).on_persisted(group, id, {host.clock}, effects_);
        collect(host);
    }
    void reset_link(Host& host, NodeId peer) override {
        node_of(host).on_link_reset(peer, {host.clock}, effects_);
        collect(host);
    }
    void change(const raft::Change& asked, Host& leader, Choices& /*choices*/) override {
        call(leader, callers().begin(asked, leader.id));
    }
    void act(Move::Kind kind, Host& host, Choices& choices) override;
    std::string describe(const Packet& packet) const override;
    bool repeats_messages() const override { return false; }
    bool is_stopping(const Host& host) const override {
        return programs_[host.id.value - 1].stopping;
    }
    sim::SimTime promised_until() const override {
        return callers_ ? callers_->promised_until() : sim::SimTime();
    }

    void call(Host& host, std::size_t number);
    void hang_up(Host& host, Choices& choices);
    void collect(Host& host);
    void post(const Host& host, node::Effects::Frame frame);

    std::vector<Program> programs_;
    node::Effects effects_;
    std::vector<raft::Persist> writes_;
    node::Config reader_;  ///< opens frames for the judges
    std::optional<HttpCallers> callers_;
};

HttpCallers& Nodes::callers() {
    if (callers_) return *callers_;
    std::vector<const RaftJudge*> logs;
    logs.reserve(groups());
    for (std::uint32_t group = 0; group < groups(); ++group) logs.push_back(&judge(group));
    return callers_.emplace(stage, std::move(logs));
}

raft::Stored Nodes::first_log() const {
    raft::Membership members = raft::Membership::of_voters(founders());
    for (raft::Member& member : members.members)
        member.address = HttpCallers::address_of(member.id);
    return server::first_state(std::move(members));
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
    program.stopping = false;
    collect(host);
}

void Nodes::act(Move::Kind kind, Host& host, Choices& choices) {
    if (kind == Move::Kind::Cancel) return hang_up(host, choices);
    if (kind == Move::Kind::Stop) {
        if (std::exchange(programs_[host.id.value - 1].stopping, true)) return;
        stage.tell(host.id, "FAULT: gets SIGTERM");
        node_of(host).leave({host.clock}, effects_);
        return collect(host);
    }
    if (const auto number = callers().begin(kind, host.id, choices)) call(host, *number);
}

void Nodes::call(Host& host, std::size_t number) {
    const HttpCall& call = callers().calls()[number];
    std::vector<std::size_t>& own = programs_[host.id.value - 1].calls;
    own.push_back(number);
    node_of(host).on_request(node::CallId(own.size()),
                             {call.method, call.target, call.body, call.key, node::Role::Admin},
                             {host.clock}, effects_);
    collect(host);
}

void Nodes::hang_up(Host& host, Choices& choices) {
    const std::deque<HttpCall>& calls = callers().calls();
    const std::vector<std::size_t>& own = programs_[host.id.value - 1].calls;
    std::vector<std::size_t> open;
    for (std::size_t place = 0; place < own.size(); ++place)
        if (!calls[own[place]].answered) open.push_back(place);
    if (open.empty()) return;
    const std::size_t place = choices.recent(open);
    stage.tell(stage.caller_id(calls[own[place]].caller), "hangs up on call {}", own[place] + 1);
    node_of(host).on_hangup(node::CallId(place + 1), {host.clock}, effects_);
    collect(host);
}

void Nodes::collect(Host& host) {
    for (std::uint32_t group = 0; group < groups(); ++group) {
        writes_.clear();
        for (node::Effects::Write& write : effects_.writes)
            if (write.group == group) writes_.push_back(std::move(write.persist));
        stepped(host, group, writes_);
        callers().grants(group).follow(judge(group), host.id, node_of(host).server(group).table());
    }
    for (node::Effects::Frame& frame : effects_.frames) post(host, std::move(frame));
    const std::vector<std::size_t>& own = programs_[host.id.value - 1].calls;
    for (const node::Effects::Answer& answer : effects_.answers) {
        LOCKSTEP_PROMISE(stage, Http1, "one-answer", answer.call && answer.call.value <= own.size(),
                         "n{} answers a call that it has not got", host.id.value);
        callers().on_answer(own[answer.call.value - 1], answer.response);
    }
    effects_.clear();
}

void Nodes::post(const Host& host, node::Effects::Frame frame) {
    reader_.self = frame.to;
    auto letter = node::open_letter(frame.bytes.bytes(), reader_);
    LOCKSTEP_PROMISE(stage, Audit1, "frame-unreadable", letter,
                     "n{} cannot read a frame of n{}: {}", frame.to.value, host.id.value,
                     letter.error().message);
    node::Content& content = letter.value().content;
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

}  // namespace

std::unique_ptr<Cluster> make_nodes(Stage& stage) {
    return std::make_unique<Nodes>(stage);
}

}  // namespace lockstep::services::adversary
