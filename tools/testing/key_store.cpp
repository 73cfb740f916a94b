#include "tools/testing/key_store.hpp"

#include "core/base/format.hpp"

#include <stdexcept>

namespace lockstep::own {

void wrong_type(std::string_view key) {
    throw std::invalid_argument(
        fmt::format("{} was written with another type than this read names. Without a type, a read "
                    "expects a whole number",
                    key));
}

std::string key_and_value(const std::string& key, const std::any& value) {
    if (const auto* number = std::any_cast<std::int64_t>(&value))
        return fmt::format("{} = {}", key, *number);
    if (const auto* number = std::any_cast<double>(&value))
        return fmt::format("{} = {}", key, *number);
    if (const auto* text = std::any_cast<std::string>(&value))
        return fmt::format("{} = \"{}\"", key, *text);
    return value.has_value() ? key : key + " (not written yet)";
}

bool KeyStore::decide(Request& request) {
    if (request.kind == Request::Kind::Call) {
        request.accepted = true;
        const std::string& known_by = request.idempotency_key;
        if (!known_by.empty() && !idempotency_keys_.insert(known_by).second) return false;
        effects_.push_back(request.key);
        return true;
    }
    using enum scenario::Fencing;
    Key& key = keys_[request.key];
    const bool writes = request.kind == Request::Kind::Write;
    const bool checked =
        request.token != no_token && (fencing_ == Fenced || (fencing_ == WriteOnly && writes));
    // As over one connection, a worker's write never takes effect after a later one of its own.
    const bool overtaken = writes && request.number < key.last_write[request.sender];
    const bool refused = overtaken || (checked && request.token < key.fence);
    request.accepted = !refused;
    if (refused) return false;
    if (checked) key.fence = request.token;
    if (writes) {
        key.value = request.value;
        key.last_write[request.sender] = request.number;
        ++key.version;
    } else {
        request.value = key.value;
    }
    request.version = key.version;
    return writes;
}

}  // namespace lockstep::own
