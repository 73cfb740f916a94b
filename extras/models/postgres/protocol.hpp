#pragma once

#include "scenarios/world/guest_payload.hpp"

#include <cstdint>

namespace lockstep::postgres {

enum class Statement : std::uint8_t { TryLock, Unlock, Ping, Disconnect };

/// The simulated network has one connection between two processes. Each client of a process runs
/// its own database connection over it.
struct Query {
    static constexpr const char* name = "sql-query";
    std::uint64_t id = 0;
    std::uint64_t connection = 0;  ///< the id of the query that opened it
    std::uint64_t link = 0;        ///< grows with each new network connection of the process
    Statement statement = Statement::Ping;
    LockId lock;
    static void visit(auto&& self, auto&& field) {
        field("id", self.id);
        field("connection", self.connection);
        field("link", self.link);
        field("statement", self.statement);
        field("lock", self.lock);
    }
};

enum class Value : std::uint8_t { False, True, ConnectionLost };

struct Row {
    static constexpr const char* name = "sql-result";
    std::uint64_t id = 0;  ///< of the query; zero: a TCP keepalive probe, which the kernel answers
    Value value = Value::False;
    static void visit(auto&& self, auto&& field) {
        field("id", self.id);
        field("value", self.value);
    }
};

}  // namespace lockstep::postgres

namespace lockstep::sim {

template <>
struct PayloadTraits<postgres::Query>
    : world::PlainPayload<postgres::Query, world::StoreFamily + 16> {};
template <>
struct PayloadTraits<postgres::Row> : world::PlainPayload<postgres::Row, world::StoreFamily + 17> {
};

}  // namespace lockstep::sim
