#include "tools/adversary/futures/http_processes.hpp"

#include "core/base/overloaded.hpp"
#include "core/holder/http.hpp"
#include "tools/adversary/futures/users.hpp"
#include "tools/adversary/http_callers.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::adversary {
namespace {

class HttpServer final : public ServerProcess {
public:
    HttpServer(const node::Node& original, const std::vector<node::CallId>& open, LocalTime now)
        : node_(std::make_unique<node::Node>(original)) {
        for (const node::CallId call : open) node_->on_hangup(call, {now}, effects_);
        collect();
    }

    void restart(std::vector<raft::Stored> logs, Prng prng, LocalTime now) override {
        node_ = std::make_unique<node::Node>(node_->config(), std::move(logs), prng, node::Now{now},
                                             effects_);
        calls_.clear();
        collect();
    }
    void receive(Message message, LocalTime now) override {
        const auto take = Overloaded{
            [&](Blob& frame) { node_->on_frame(frame.bytes(), {now}, effects_); },
            [&](Message::Synced& it) { node_->on_persisted(it.group, it.id, {now}, effects_); },
            [&](Message::Call& it) { take_call(message.from, it, now); },
            [&](Message::HangUp& it) { hang_up(message.from, it.id, now); }, [](auto&) {}};
        std::visit(take, message.body);
        collect();
    }
    void tick(LocalTime now) override {
        node_->tick({now}, effects_);
        collect();
    }
    LocalTime wake_at() const override { return node_->wake_at(); }
    void hand_over(LocalTime now) override {
        node_->leave({now}, effects_);
        collect();
    }
    const server::Server& server(std::uint32_t group) const override {
        return node_->server(group);
    }

private:
    void take_call(NodeId from, const Message::Call& requested, LocalTime now) {
        const holder::CallText text = holder::text_of(requested.call, requested.client);
        last_call_ = last_call_.next();
        calls_[last_call_] = {from, requested.call};
        node_->on_request(last_call_,
                          {text.method, text.target, text.body, requested.call.key,
                           node::Role::Client, requested.owner},
                          {now}, effects_);
    }
    void hang_up(NodeId from, holder::CallId id, LocalTime now) {
        for (const auto& [own_id, open] : calls_)
            if (open.first == from && open.second.id == id)
                node_->on_hangup(own_id, {now}, effects_);
    }
    void collect() {
        const NodeId self = node_->config().self;
        for (node::Effects::Frame& frame : effects_.frames)
            sent.emplace_back(self, frame.to, std::move(frame.bytes));
        for (const node::Effects::Write& write : effects_.writes)
            sent.emplace_back(self, self, Message::Synced{write.group, write.persist.id});
        for (const auto& [id, response] : effects_.answers)
            if (const auto open = calls_.extract(id)) {
                const auto& [client, call] = open.mapped();
                holder::Reading reading = holder::read_answer(call, response.status, response.body);
                sent.emplace_back(
                    self, client,
                    Message::Answer{call.id, std::move(reading.answer), response.body});
            }
        for (const auto& [group, event] : effects_.reports) events.emplace_back(group, event);
        effects_.clear();
    }

    std::unique_ptr<node::Node> node_;
    node::Effects effects_;
    std::map<node::CallId, std::pair<NodeId, holder::Call>> calls_;
    node::CallId last_call_{UINT64_MAX / 2};  ///< beyond all calls to the original
};

/// Carries out the calls of a machine of core/holder.
class HttpClient : public ClientLibrary {
public:
    void receive(const Message& message, LocalTime now) override {
        if (const auto* reply = std::get_if<Message::Answer>(&message.body))
            return answer(reply->id, reply->answer, now);
        const bool breaks_all = std::holds_alternative<Message::Begin>(message.body);
        // A frame arrives here if a member that was never started has the id of this client.
        if (!breaks_all && !std::holds_alternative<Message::Reset>(message.body)) return;
        for (const auto& [id, open] : std::map(connections_.open))
            if (breaks_all || open.server == message.from) answer(id, {}, now);
    }
    void tick(LocalTime now) override {
        for (const auto& [id, open] : std::map(connections_.open)) {
            if (open.timeout > now) continue;
            sent.emplace_back(connections_.self, open.server, Message::HangUp{id});
            answer(id, {}, now);
        }
        machine().tick(now, effects);
        carry_out(now);
    }
    LocalTime wake_at() const override {
        LocalTime first = machine_wakes_at();
        for (const auto& [id, open] : connections_.open) first = std::min(first, open.timeout);
        return first;
    }

protected:
    HttpClient(Connections connections, const scenario::Resolved& its_settings)
        : settings(its_settings), connections_(std::move(connections)) {}

    virtual holder::Machine& machine() = 0;
    virtual LocalTime machine_wakes_at() const = 0;
    /// Turns what the machine has to tell into `news`.
    virtual void follow(LocalTime now) = 0;

    /// A renewal is also refused if the session has ended in another shard than that of the lock.
    LockNews::Kind kind_of_loss(holder::Setback setback, LocalTime end, LocalTime now) const {
        const bool is_early =
            setback == holder::Setback::RenewalRefused && now < end && shards.in(settings) == 1;
        return is_early ? LockNews::Kind::Taken : LockNews::Kind::Expired;
    }

    const scenario::Resolved& settings;
    holder::Effects effects;

private:
    void answer(holder::CallId id, const holder::Answer& answer, LocalTime now) {
        if (connections_.open.erase(id) == 0) return;
        machine().on_answer(id, answer, now, effects);
        carry_out(now);
    }
    void carry_out(LocalTime now) {
        follow(now);
        const NodeId self = connections_.self;
        holder::Effects due = std::exchange(effects, {});
        for (const holder::CallId id : due.hang_ups)
            if (const auto open = connections_.open.extract(id))
                sent.emplace_back(self, open.mapped().server, Message::HangUp{id});
        for (holder::Call& call : due.calls) {
            const NodeId server = server_for(call);
            connections_.open[call.id] = {server, now + call.patience};
            sent.emplace_back(
                self, server,
                Message::Call{std::move(call), connections_.client, connections_.owner});
        }
    }
    /// Returns zero for a member that was never started.
    NodeId server_for(const holder::Call& call) const {
        if (call.address.empty()) return connections_.given.at(call.server);
        for (NodeId id(1); id.value <= settings.servers.size(); id = id.next())
            if (HttpCallers::address_of(id) == call.address) return id;
        return {};
    }

    Connections connections_;
};

class SessionClient final : public HttpClient {
public:
    SessionClient(holder::Session session, std::map<std::size_t, SessionRequest> requests,
                  Connections connections, const scenario::Resolved& its_settings)
        : HttpClient(std::move(connections), its_settings),
          session_(std::move(session)),
          requests_(std::move(requests)) {}

    void acquire(std::size_t lock, std::optional<Duration> wait, LocalTime now) override {
        requests_[lock] = {session_.acquire({lock_name(settings, lock), wait}, now)};
        tick(now);
    }
    void release(std::size_t lock, FencingToken /*token*/, LocalTime now) override {
        end(lock);
        tick(now);
    }
    void close(LocalTime now) override {
        requests_.clear();
        session_.close(session_.terms().lease, false, now, effects);
        tick(now);
    }
    bool may_act(std::size_t lock, FencingToken /*token*/, LocalTime now) const override {
        return now < requests_.at(lock).end;
    }

private:
    holder::Machine& machine() override { return session_; }
    LocalTime machine_wakes_at() const override { return session_.wake_at(); }

    void end(std::size_t lock) {
        const holder::Ticket ticket = requests_.extract(lock).mapped().ticket;
        session_.release(lock_name(settings, lock), ticket, effects);
    }
    void follow(LocalTime now) override {
        using enum holder::News::Kind;
        for (const holder::News& told : session_.take_news()) {
            const auto found = std::ranges::find(requests_, told.ticket,
                                                 [](const auto& one) { return one.second.ticket; });
            if (found == requests_.end()) continue;
            auto& [lock, request] = *found;
            if (told.kind == Granted || told.kind == Extended) request.end = told.schedule.end;
            if (told.kind == Granted) news.emplace_back(LockNews::Kind::Granted, lock, told.token);
            if (told.kind == Lost)
                news.emplace_back(kind_of_loss(told.setback, request.end, now), lock);
            if (told.kind != Refused) continue;
            news.emplace_back(LockNews::Kind::Refused, lock);
            end(news.back().lock);
        }
    }

    holder::Session session_;
    std::map<std::size_t, SessionRequest> requests_;
};

class JobClient final : public HttpClient {
public:
    JobClient(holder::Holder job, std::size_t lock, Connections connections,
              const scenario::Resolved& its_settings)
        : HttpClient(std::move(connections), its_settings),
          job_(std::move(job)),
          lock_(lock),
          told_(job_.phase()) {}

    void acquire(std::size_t lock, std::optional<Duration> /*wait*/, LocalTime /*now*/) override {
        news.emplace_back(LockNews::Kind::Refused, lock);
    }
    void release(std::size_t /*lock*/, FencingToken /*token*/, LocalTime now) override {
        job_.on_job_end(now, effects);
        tick(now);
    }
    void close(LocalTime now) override {
        job_.on_interrupt(now, effects);
        tick(now);
    }
    bool may_act(std::size_t /*lock*/, FencingToken /*token*/, LocalTime now) const override {
        return now < end();
    }

private:
    using Phase = holder::Holder::Phase;

    holder::Machine& machine() override { return job_; }
    LocalTime machine_wakes_at() const override { return job_.wake_at(); }
    LocalTime end() const { return std::max(job_.schedule().kill, job_.schedule().end); }

    void follow(LocalTime now) override {
        const Phase before = std::exchange(told_, job_.phase());
        if (before == Phase::Asking && told_ != Phase::Asking)
            news.emplace_back(job_.token() ? LockNews::Kind::Granted : LockNews::Kind::Refused,
                              lock_, job_.token());
        if (before != Phase::Stopping && told_ == Phase::Stopping)
            news.emplace_back(kind_of_loss(job_.setback(), end(), now), lock_);
    }

    holder::Holder job_;
    std::size_t lock_;
    Phase told_;
};

}  // namespace

std::unique_ptr<ServerProcess> copy_of(const node::Node& node,
                                       const std::vector<node::CallId>& open, LocalTime now) {
    return std::make_unique<HttpServer>(node, open, now);
}

std::unique_ptr<ClientLibrary> copy_of(const holder::Session& session,
                                       std::map<std::size_t, SessionRequest> requests,
                                       Connections connections,
                                       const scenario::Resolved& settings) {
    return std::make_unique<SessionClient>(session, std::move(requests), std::move(connections),
                                           settings);
}

std::unique_ptr<ClientLibrary> copy_of(const holder::Holder& job, std::size_t lock,
                                       Connections connections,
                                       const scenario::Resolved& settings) {
    return std::make_unique<JobClient>(job, lock, std::move(connections), settings);
}

}  // namespace lockstep::adversary
