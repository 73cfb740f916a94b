#pragma once

#include "core/node/node.hpp"
#include "tools/adversary/cluster.hpp"
#include "tools/adversary/http_callers.hpp"
#include "tools/adversary/http_checker.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::adversary {

/// The name in the caller's certificate, or nothing if the servers ask for none.
inline std::string owner_of(const Stage& stage, std::size_t caller) {
    return binds_holders(stage) ? fmt::format("CN={}", caller) : "";
}

/// The layer `node`: all of lockstepd that is not IO, with HTTP callers.
class Nodes : public Cluster {
public:
    explicit Nodes(Stage& run);

protected:
    HttpChecker& http();
    /// The call with this number of the HttpChecker reaches its server.
    void take_call(Host& host, std::size_t number);
    /// Does nothing unless the call is open at this life of the server.
    void hang_up(Host& host, std::size_t number);
    /// The answer has been judged. This must not step a server.
    virtual void on_response(std::size_t /*number*/, const node::Response& /*response*/) {}

    void receive(Host& host, Packet packet) override;
    void act(Move::Kind kind, Host& host, Choices& choices) override;
    std::string describe(const Packet& packet) const override;
    bool is_idle() const override { return http_->is_idle(); }
    bool is_changing() const override;
    std::unique_ptr<ServerProcess> copy_server(const Host& host) override;

private:
    struct Program {
        std::unique_ptr<node::Node> node;
        /// The calls to this life. As in lockstepd, each life counts its node::CallId anew.
        std::vector<std::size_t> calls;
        bool stopping = false;
        /// By group and sending: when each unanswered renewal came, and if it was held back.
        std::map<std::pair<std::uint32_t, SendingNo>, std::pair<std::uint64_t, bool>> renewals;
    };

    node::Node& node_of(const Host& host) const { return *programs_[host.id.value - 1].node; }

    std::uint64_t calls_before(const Host& host) const {
        return node_of(host).config().server.raft.counters_from;
    }

    node::CallId id_of_call(const Host& host, std::size_t number) const;

    raft::Stored first_log() const override;
    void start(Host& host, std::vector<raft::Stored> logs) override;
    const raft::Replica& replica(const Host& host, std::uint32_t group) const override {
        return node_of(host).server(group).replica();
    }
    LocalTime wake_at(const Host& host) const override { return node_of(host).wake_at(); }
    void tick(Host& host) override;
    void persisted(Host& host, std::uint32_t group, PersistId id) override;
    void reset_link(Host& host, NodeId peer) override;
    void change(const raft::Change& requested, Host& leader, Choices& choices) override;
    bool repeats_messages() const override { return false; }
    bool is_stopping(const Host& host) const override {
        return programs_[host.id.value - 1].stopping;
    }
    void on_end() override;
    void check_leftovers() override;

    void collect(Host& host);
    void check_renewals(const Host& host);
    void check_timer(const HttpCall& call, const HttpAnswer& answer);
    void check_backup(const Host& host, const HttpCall& call, const HttpAnswer& answer);
    void post(const Host& host, node::Effects::Frame frame);

    // last_calls.cpp
    void try_backup();
    void race_at_handover(Choices& choices);
    template <class Fits>
    std::optional<HttpCall> draw_fitting(Move::Kind kind, Choices& choices, const Fits& fits);
    void read_all(Choices& choices);
    std::optional<std::size_t> send_to_any_member(std::optional<HttpCall> call, Choices& choices);
    void call_any_member(std::optional<HttpCall> call, Choices& choices);

    std::vector<Program> programs_;
    node::Effects effects_;
    std::vector<raft::Persist> writes_;
    node::Config reader_;  ///< opens frames for the judges
    // Both exist from the start of the first server, because they need the judges of the groups.
    std::unique_ptr<HttpChecker> http_;
    std::unique_ptr<HttpCallers> callers_;
};

}  // namespace lockstep::adversary
