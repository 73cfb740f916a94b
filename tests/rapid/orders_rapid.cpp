#include "core/base/assert.hpp"
#include "core/lock/table.hpp"
#include "properties/audit/table_audit.hpp"
#include "tests/rapid/damaged_snapshot.hpp"
#include "tests/rapid/luck.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::test::orders {
namespace {

using events::AnswerStatus;
using lock::Order;
using Kind = Order::Kind;

constexpr std::array<std::string_view, 5> names{"a", "b", "c", "d", ""};

Blob blob_of(std::string_view text) {
    return Blob::copy_of(std::as_bytes(std::span(text)));
}

class OrderModel {
public:
    struct Session {
        Blob caller;
        std::uint64_t key = 0;  ///< of its Open order; zero for a private session
    };
    struct Claim {
        SessionId session;
        Blob name;
        std::uint64_t key = 0;
        FencingToken token{};  ///< zero while it waits
    };
    struct Answer {
        AnswerStatus status{};
        SessionId session{};  ///< zero: any
        FencingToken token{};
    };

    explicit OrderModel(const lock::Limits& limits) : limits_(limits) {}

    Answer apply(const Order& order, LogIndex index) {
        index_ = index;
        if (order.kind == Kind::Open) return open(order);
        if (order.kind == Kind::Acquire) return acquire(order);
        if (order.kind == Kind::Close) {
            if (!is_shared(order)) return {AnswerStatus::SessionOver};
            end(order.session, index);
            return {AnswerStatus::Ok};
        }
        if (order.kind == Kind::Release) {
            const Claim* held = holder(order.name);
            if (held == nullptr || held->token != order.token || !is_own(*held, order))
                return {AnswerStatus::NotHeld};
            drop(*held);
            return {AnswerStatus::Ok};
        }
        const Claim* claim = keyed(order);
        if (claim != nullptr && claim->token && order.kind == Kind::Withdraw) return told(*claim);
        if (claim != nullptr) drop(*claim);
        return {AnswerStatus::Cancelled};
    }

    void end(SessionId id, LogIndex index) {
        index_ = index;
        sessions.erase(id);
        std::erase_if(claims, [id](const Claim& claim) { return claim.session == id; });
        grant_free_locks();
    }

    const Claim* holder(const Blob& name) const {
        const auto first = std::ranges::find(claims, name, &Claim::name);
        return first == claims.end() ? nullptr : &*first;
    }

    std::map<SessionId, Session> sessions;
    std::vector<Claim> claims;  ///< oldest first, so the first of each name holds the lock

private:
    static Answer told(const Claim& claim) {
        return {claim.token ? AnswerStatus::Granted : AnswerStatus::Queued, claim.session,
                claim.token};
    }
    bool is_own(const Claim& claim, const Order& order) const {
        return sessions.at(claim.session).caller == order.caller;
    }
    bool is_shared(const Order& order) const {
        const auto found = sessions.find(order.session);
        return found != sessions.end() && found->second.key != 0 &&
               found->second.caller == order.caller;
    }
    bool is_used(std::uint64_t key) const {
        return std::ranges::contains(claims, key, &Claim::key) ||
               std::ranges::any_of(sessions, [key](const auto& s) { return s.second.key == key; });
    }
    const Claim* keyed(const Order& order) const {
        const auto found = std::ranges::find(claims, order.key, &Claim::key);
        const bool fits = found != claims.end() && found->name == order.name;
        return fits && is_own(*found, order) ? &*found : nullptr;
    }

    Answer open(const Order& order) {
        for (const auto& [id, session] : sessions)
            if (session.key == order.key && session.caller == order.caller)
                return {AnswerStatus::Ok, id};
        if (is_used(order.key)) return {AnswerStatus::SessionOver};
        if (sessions.size() >= limits_.sessions) return {AnswerStatus::LimitReached};
        sessions[SessionId(index_.value)] = {order.caller, order.key};
        return {AnswerStatus::Ok, SessionId(index_.value)};
    }

    Answer acquire(const Order& order) {
        if (const Claim* claim = keyed(order)) return told(*claim);
        if (order.name.empty() || is_used(order.key)) return {AnswerStatus::Held};
        if (order.session && !is_shared(order)) return {AnswerStatus::SessionOver};
        for (const Claim& claim : claims)
            if (claim.session == order.session && claim.name == order.name)
                return {claim.token ? AnswerStatus::AlreadyHeld : AnswerStatus::AlreadyWaiting};
        const bool taken = holder(order.name) != nullptr;
        const auto own = std::ranges::count(claims, order.session, &Claim::session);
        if (std::cmp_greater_equal(own, limits_.locks_per_session))
            return {AnswerStatus::LimitReached};
        if (taken && !order.waits) return {AnswerStatus::Held};
        if (std::cmp_greater(std::ranges::count(claims, order.name, &Claim::name), limits_.waiters))
            return {AnswerStatus::LimitReached};
        const auto locks = std::ranges::count_if(claims, [](const Claim& c) { return !!c.token; });
        if (order.session ? !taken && std::cmp_greater_equal(locks, limits_.sessions)
                          : sessions.size() >= limits_.sessions)
            return {AnswerStatus::LimitReached};
        const SessionId id = order.session ? order.session : SessionId(index_.value);
        if (!order.session) sessions[id] = {order.caller};
        claims.push_back({id, order.name, order.key});
        grant_free_locks();
        return told(claims.back());
    }

    void drop(const Claim& claim) {
        if (sessions.at(claim.session).key == 0) sessions.erase(claim.session);
        claims.erase(claims.begin() + (&claim - claims.data()));
        grant_free_locks();
    }
    void grant_free_locks() {
        for (Claim& claim : claims)
            if (!claim.token && holder(claim.name) == &claim)
                claim.token = FencingToken(index_.value);
    }

    lock::Limits limits_;
    LogIndex index_;
};

SessionId any_session(const OrderModel& model, Luck& luck) {
    std::uint64_t skipped = luck.below(model.sessions.size() + 1);
    for (const auto& [id, session] : model.sessions)
        if (skipped-- == 0) return id;
    return SessionId(1);
}

Order draw_order(const OrderModel& model, Luck& luck) {
    constexpr std::array kinds{Kind::Open,    Kind::Open,     Kind::Close,   Kind::Acquire,
                               Kind::Acquire, Kind::Acquire,  Kind::Acquire, Kind::Acquire,
                               Kind::Abandon, Kind::Withdraw, Kind::Release};
    Order order{.ttl = seconds(1), .via = NodeId(1)};
    order.kind = kinds.at(luck.below(kinds.size()));
    order.caller = blob_of(luck.below(6) == 0 ? "y" : "x");
    order.key = 1 + luck.below(12);
    order.waits = luck.below(4) != 0;
    if (luck.below(3) != 0) order.session = any_session(model, luck);
    if (order.kind == Kind::Open) return order;
    order.name = blob_of(names.at(luck.below(names.size())));
    if (model.claims.empty() || luck.below(order.kind == Kind::Acquire ? 2 : 6) == 0) return order;
    const OrderModel::Claim& claim = model.claims[luck.below(model.claims.size())];
    if (luck.below(4) != 0) order.name = claim.name;
    if (luck.below(4) != 0) order.key = claim.key;
    if (luck.below(4) != 0) order.token = claim.token;
    return order;
}

bool agree(const lock::Table& table, const OrderModel& model) {
    return table.session_count() == model.sessions.size() &&
           std::ranges::all_of(names, [&](std::string_view text) {
               const Blob name = blob_of(text);
               const LockId lock = table.number_of(name);
               const OrderModel::Claim* held = model.holder(name);
               if (held == nullptr) return !lock;
               const auto claims = std::ranges::count(model.claims, name, &OrderModel::Claim::name);
               return table.holder(lock) == held->session && table.token_of(lock) == held->token &&
                      std::cmp_equal(table.waiters(lock) + 1, claims);
           });
}

}  // namespace

/// Keys, callers and sessions often collide, which they almost never do in a run.
void play_orders(Luck& luck) {
    lock::Limits limits;
    limits.sessions = 2 + luck.below(6);
    limits.locks_per_session = 1 + luck.below(4);
    limits.waiters = 1 + luck.below(4);
    lock::Table table(limits);
    OrderModel model(limits);
    lock::Outcome out;
    for (LogIndex index(1); index.value <= 32; index = index.next()) {
        if (luck.below(16) == 0) {
            const SessionId session = any_session(model, luck);
            table.apply(lock::Expire{session, Term(1)}, index, Term(1), out);
            model.end(session, index);
        } else {
            const Order order = draw_order(model, luck);
            table.apply(order, index, out);
            const OrderModel::Answer right = model.apply(order, index);
            const bool same = out.answer.status == right.status &&
                              (!right.session || out.answer.session == right.session) &&
                              (!right.token || out.answer.token == right.token);
            LOCKSTEP_ASSERT(same, "an order of kind {} would get the answer {}, and not {}",
                            static_cast<int>(order.kind), events::to_string(out.answer.status),
                            events::to_string(right.status));
        }
        LOCKSTEP_ASSERT(agree(table, model),
                        "after {} orders, the table would differ from its model", index.value);
        if (index.value % 16 == 0)
            damage_snapshot(audit::restore_table(table, limits).bytes(), luck);
    }
}

TEST_CASE("lock: orders have the effects that their model has") {
    check_with_luck(1500, play_orders);
}

}  // namespace lockstep::test::orders
