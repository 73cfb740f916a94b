#pragma once

#include "tools/testing/common/evidence.hpp"
#include "tools/testing/common/key_store.hpp"
#include "tools/testing/common/plan.hpp"

#include <array>
#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::tools::testing {

/// What the judges must know about the world of a run.
struct Setting {
    Duration lease;
    Checking checking = Checking::All;
    std::string tokenless_service{};  ///< its name, if the service has no fencing tokens
};

/// What a judge remembers, as hashes for a search that recognises states.
struct Memory {
    std::uint64_t of_all = 0;
    std::array<std::uint64_t, most_workers> of_worker{};
};

/// Judges reads and writes by the rules Exclusion and Update. Unlike the store, it knows under
/// which grant each request was made, also if the request has no token.
class UpdateChecker {
public:
    UpdateChecker(const Plan& plan, const Setting& setting, Journal& journal, Evidence& evidence,
                  Memory& memory)
        : plan_(plan), setting_(setting), journal_(journal), evidence_(evidence), memory_(memory) {}

    /// Call this once for each request, when the store has decided it. The request must stay alive.
    void on_decided(const Request& request, bool took_effect);

private:
    /// The use of a key under the latest grant of a lock.
    struct Use {
        const NamedLock* lock = nullptr;
        Token grant = no_token;
        const Request* request = nullptr;
        const Request* write = nullptr;  ///< the last one under any grant
    };
    struct History {
        std::vector<const Request*> writes;
        std::uint32_t users = 0;   ///< a bit for each worker
        std::uint32_t owners = 0;  ///< those that have written it, or have read it with a token
        const Request* last_update = nullptr;  ///< the last write that had a basis
        std::vector<Use> latest;
        Use& under(const NamedLock* lock);
    };

    bool replaces(const Request& write, const Request& other);
    void add_worker(std::uint32_t& workers, const Request& request, std::uint64_t role);
    void check_refusal(const Request& write, History& history);
    void check_holder(const Request& request, History& history);
    void check_under(const Hold& hold, const Request& write, History& history);
    void check_outsider(const Request& write, History& history);
    void check_basis(const Request& write, const History& history);
    std::string why_lost(const Request& write, const Request& lost) const;
    std::string why_stale(const Hold& hold, const Request& write, const Request& newer) const;
    std::string why_not_refused(const Request& late, const Request& newer) const;

    const Plan& plan_;
    const Setting& setting_;
    Journal& journal_;
    Evidence& evidence_;
    Memory& memory_;
    std::vector<History> keys_;  ///< index: Key::number
};

inline const std::string& who(const Request& request) {
    return name_of(request.worker);
}

}  // namespace lockstep::tools::testing
