#pragma once

#include "tools/testing/common/records.hpp"

#include <any>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <typeindex>
#include <utility>
#include <vector>

namespace lockstep::tools::testing {

/// Which requests of the store have their token checked.
enum class Checking : std::uint8_t { All, Writes, None };

/// The store, the outside service and the user's services. What they accept is durable at once.
class KeyStore {
public:
    struct Service {
        std::any state;
        std::uint64_t history = 0;
    };

    explicit KeyStore(Checking checking) : checking_(checking) {}

    Key& key_named(std::string_view name);
    /// Decides a request. Returns true if that has changed a value or caused an effect. Throws what
    /// the function of a remote call throws.
    bool decide(Request& request);
    /// Has each key that a worker has read or written.
    const std::map<std::string, Key, std::less<>>& keys() const { return keys_; }
    const std::vector<std::string>& effects() const { return effects_; }
    Service& service(const std::type_info& type) { return services_[type]; }
    /// Equal for two stores that have accepted the same requests, in an order of equal meaning.
    std::uint64_t digest() const { return digest_ + calls_; }

private:
    bool decide_at_key(Request& request);
    void run_function(Request& request, std::any& service);

    Checking checking_;
    std::map<std::string, Key, std::less<>> keys_;
    std::set<std::string> idempotency_keys_;
    std::vector<std::string> effects_;
    std::map<std::type_index, Service> services_;
    /// For each function and worker, the grant under which it last changed its service, or null.
    std::map<std::pair<std::type_index, Actor>, const Hold*> changing_functions_;
    std::uint64_t digest_ = 0;
    std::uint64_t calls_ = 0;
};

}  // namespace lockstep::tools::testing
