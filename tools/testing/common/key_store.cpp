#include "tools/testing/common/key_store.hpp"

#include "core/base/format.hpp"

#include <stdexcept>
#include <tuple>

namespace lockstep::tools::testing {

void wrong_type(std::string_view key) {
    throw std::invalid_argument(
        fmt::format("{} was written with another type than this read names. Without a type, a read "
                    "expects a whole number",
                    key));
}

std::string text_of(const std::any& value) {
    std::string text;
    const auto try_type = [&]<class T>(T /*example*/) {
        if (const T* known = std::any_cast<T>(&value)) text = fmt::format("{}", *known);
    };
    std::apply([&](auto... examples) { (try_type(examples), ...); },
               std::tuple(false, 0, 0U, 0L, 0UL, 0LL, 0.0));
    if (const auto* words = std::any_cast<std::string>(&value)) text = '"' + *words + '"';
    return text;
}

std::string key_and_value(const std::string& key, const std::any& value) {
    if (!value.has_value()) return key + " (not written yet)";
    const std::string text = text_of(value);
    return text.empty() ? key : key + " = " + text;
}

Key& KeyStore::key_named(std::string_view name) {
    if (const auto known = keys_.find(name); known != keys_.end()) return known->second;
    return keys_.emplace(name, Key{std::string(name), keys_.size(), hash_of(name)}).first->second;
}

bool KeyStore::decide(Request& request) {
    request.accepted = !request.turned_away;
    if (request.turned_away) return false;
    if (request.key != nullptr) return decide_at_key(request);
    if (request.kind == Request::Kind::Remote) {
        Service& at = service(*request.service);
        digest_ -= at.history;
        request.saw = at.history = hash_words(at.history, request.identity);
        digest_ += at.history;
        run_function(request, at.state);
        return true;
    }
    const std::string& known_by = request.idempotency_key;
    if (!known_by.empty() && !idempotency_keys_.insert(known_by).second) return false;
    effects_.push_back(request.name);
    calls_ = hash_words(calls_, hash_of(request.name), hash_of(known_by));
    return true;
}

void KeyStore::run_function(Request& request, std::any& service) {
    const std::pair use(std::type_index(*request.function_type), request.worker);
    const Hold* grant = request.holds.empty() ? nullptr : request.holds.back();
    const auto earlier = changing_functions_.find(use);
    const bool has_changed = earlier != changing_functions_.end();
    if (request.fingerprint == nullptr || (has_changed && earlier->second == grant)) {
        request.value = request.function(service);
        return;
    }
    const Fingerprint before = request.fingerprint(service);
    request.value = request.function(service);
    if (request.fingerprint(service).hash != before.hash)
        changing_functions_[use] = grant;
    else
        request.change =
            before.is_whole && !has_changed ? Request::Change::None : Request::Change::Unknown;
}

bool KeyStore::decide_at_key(Request& request) {
    Key& key = *request.key;
    const bool writes = request.kind == Request::Kind::Write;
    const bool checked = request.token != no_token &&
                         (checking_ == Checking::All || (checking_ == Checking::Writes && writes));
    if (checked && request.token < key.fence) {
        request.accepted = false;
        return false;
    }
    const auto share = [&key] {
        return key.version == 0 && key.fence == no_token
                   ? 0
                   : hash_words(key.hash, key.history, key.fence);
    };
    digest_ -= share();
    if (checked) key.fence = request.token;
    if (writes) {
        key.value = request.value;
        key.history = hash_words(key.history, request.identity);
        ++key.version;
    } else {
        request.value = key.value;
    }
    digest_ += share();
    request.version = key.version;
    request.saw = key.history;
    return writes;
}

}  // namespace lockstep::tools::testing
