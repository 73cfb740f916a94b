#include "core/lock/callers.hpp"

#include "core/base/hash.hpp"

#include <utility>
#include <vector>

namespace lockstep::lock {
namespace {

std::uint64_t hash_of_caller(SessionId session, const Callers::Caller& caller) {
    return hash_words(caller.label.hash(), session.value, caller.shared);
}

std::uint64_t hash_of_key(Keyed what, std::uint64_t key) {
    return hash_words(key, what.session.value, what.lock.value);
}

}  // namespace

Keyed Callers::find_key(std::uint64_t key) const {
    const Keyed* found = keyed_.find(key);
    return found == nullptr ? Keyed() : *found;
}

void Callers::add(SessionId session, const Blob& label, bool shared) {
    Caller& caller = callers_[session];
    caller.label = label;
    caller.shared = shared;
    sum_ += hash_of_caller(session, caller);
    label_bytes_ += label.size();
}

void Callers::remove(SessionId session) {
    const Caller* caller = callers_.find(session);
    if (caller == nullptr) return;
    for (const auto& [lock, key] : caller->keys) {
        sum_ -= hash_of_key({session, lock}, key);
        keyed_.erase(key);
    }
    sum_ -= hash_of_caller(session, *caller);
    label_bytes_ -= caller->label.size();
    callers_.erase(session);
}

void Callers::set_key(Keyed what, std::uint64_t key) {
    forget_key(what);
    callers_.find(what.session)->keys[what.lock] = key;
    keyed_[key] = what;
    sum_ += hash_of_key(what, key);
}

void Callers::forget_key(Keyed what) {
    auto& keys = callers_.find(what.session)->keys;
    const std::uint64_t* key = keys.find(what.lock);
    if (key == nullptr) return;
    sum_ -= hash_of_key(what, *key);
    keyed_.erase(*key);
    keys.erase(what.lock);
}

void Callers::encode_one(SessionId session, const Caller& caller, Writer& out) {
    out.id(session);
    out.blob(caller.label);
    out.boolean(caller.shared);
    out.varint(caller.keys.size());
    for (const auto& [lock, key] : caller.keys) {
        out.id(lock);
        out.u64(key);
    }
}

void Callers::encode(Writer& out) const {
    out.varint(callers_.size());
    for (const auto& [session, caller] : callers_.items()) encode_one(session, caller, out);
}

SessionId Callers::decode_one(Reader& in, SessionId last) {
    const auto session = in.id<SessionId>();
    const Blob label = in.blob();
    const bool shared = in.boolean();
    std::vector<std::pair<LockId, std::uint64_t>> keys(in.count());
    for (auto& [lock, key] : keys) {
        lock = in.id<LockId>();
        key = in.u64();
    }
    if (in.failed() || session <= last) return {};
    add(session, label, shared);
    std::int64_t last_lock = -1;
    for (const auto& [lock, key] : keys) {
        if (lock.value <= last_lock || keyed_.contains(key)) return {};
        last_lock = lock.value;
        set_key({session, lock}, key);
    }
    return session;
}

bool Callers::decode(Reader& in) {
    SessionId last;
    for (std::size_t left = in.count(); left > 0; --left) {
        last = decode_one(in, last);
        if (!last) return false;
    }
    return !in.failed() && !empty();
}

}  // namespace lockstep::lock
