#pragma once

#include "core/events/resource_events.hpp"
#include "properties/facts/context.hpp"

#include <optional>
#include <vector>

namespace lockstep::kinds {
inline const ViolationKind call_applied_twice{Fence2, "call-applied-twice", {.fits_topic = true}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// FENCE-2 NoLostUpdate: checks each resource's history of updates, whether or not the resource
/// checks tokens. At an endpoint, a call counts as an update. Operations with the same key are one
/// call, which takes effect at most once. If any caller learned that the call took effect, it took
/// effect exactly once. All its callers learn the same value.
///
/// The high 32 bits of an operation's id are the client. The low 32 bits grow with each operation
/// of the client. Evidence reads them as the client's life (8 bits) and a counter (24 bits). The
/// high 32 bits of a key are its series. The low 32 bits grow within the series.
class Updates {
public:
    explicit Updates(Context& context) : context_(context) {}

    void on(const Stamp&, const events::WriteAccepted&);
    void on(const Stamp&, const events::WriteRecovered&);
    void on(const Stamp&, const events::WriteRejected&);
    void on(const Stamp&, const events::WouldRemember&);
    void on(const Stamp&, const events::WriteTold&);
    void on(const Stamp&, const events::CallAccepted&);
    void on(const Stamp&, const events::CallRecovered&);
    void on(const Stamp&, const events::CallTold&);

private:
    struct Operation {
        std::uint64_t id = 0;
        std::uint32_t accepted = 0;
        bool refused_first = false;  ///< the first copy that arrived was refused
    };
    /// The latest operations of a client, from all its workers. All copies of older operations have
    /// long arrived.
    struct Client {
        static constexpr std::size_t kept = 512;
        std::vector<Operation> operations;  ///< by counter modulo `kept`
    };
    struct History {
        std::uint64_t last_op = 0;
        std::uint64_t version = 0;
        bool begun = false;
    };

    struct Call {
        std::uint64_t key = 0;
        std::uint64_t op = 0;  ///< the operation that took effect
        std::uint32_t effects = 0;
        std::optional<std::uint64_t> told;  ///< the value that the first caller learned
    };
    /// The latest calls of a series. An older call stays until a newer one takes its slot. An
    /// endpoint may forget calls sooner.
    struct Series {
        static constexpr std::size_t kept = 256;
        std::vector<Call> calls;  ///< by number modulo `kept`
    };
    using Endpoint = FlatMap<std::uint32_t, Series>;  ///< by the number of the series

    static sim::ProcessId client_of(std::uint64_t op) {
        return sim::ProcessId(static_cast<std::uint32_t>(op >> 32 & 0xffff));
    }
    /// Returns the operation, or nullptr if it is too old to be remembered.
    Operation* find(std::uint64_t op);
    /// Returns the call, or nullptr if it is too old to be remembered.
    Call* find(sim::ProcessId endpoint, std::uint64_t key);
    void took_effect(const Stamp&, std::uint64_t key, std::uint64_t op);
    std::string writer_of(std::uint64_t op) const;
    std::string whose(std::uint64_t op) const;
    void on_what_it_read(const Stamp&, const events::WriteAccepted&, const History&);
    void once(const Stamp&, const events::WriteAccepted&);

    Context& context_;
    NodeMap<sim::ProcessId, Client> clients_;
    NodeMap<sim::ProcessId, History> histories_;
    NodeMap<sim::ProcessId, Endpoint> endpoints_;
};

}  // namespace lockstep::properties
