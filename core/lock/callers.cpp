#include "core/lock/callers.hpp"

#include "core/base/hash.hpp"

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
}

void Callers::remove(SessionId session) {
    const Caller* caller = callers_.find(session);
    if (caller == nullptr) return;
    for (const auto& [lock, key] : caller->keys) {
        sum_ -= hash_of_key({session, lock}, key);
        keyed_.erase(key);
    }
    sum_ -= hash_of_caller(session, *caller);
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

void Callers::encode(Writer& out) const {
    out.varint(callers_.size());
    for (const auto& [session, caller] : callers_) {
        out.id(session);
        out.blob(caller.label);
        out.boolean(caller.shared);
        out.varint(caller.keys.size());
        for (const auto& [lock, key] : caller.keys) {
            out.id(lock);
            out.u64(key);
        }
    }
}

bool Callers::decode(Reader& in) {
    SessionId last;
    for (std::size_t left = in.count(); left > 0; --left) {
        const auto session = in.id<SessionId>();
        const Blob label = in.blob();
        const bool shared = in.boolean();
        if (in.failed() || session <= last) return false;
        last = session;
        add(session, label, shared);
        std::int64_t last_lock = -1;
        for (std::size_t keys = in.count(); keys > 0; --keys) {
            const auto lock = in.id<LockId>();
            const std::uint64_t key = in.u64();
            if (in.failed() || lock.value <= last_lock || keyed_.contains(key)) return false;
            last_lock = lock.value;
            set_key({session, lock}, key);
        }
    }
    return !in.failed() && !empty();
}

}  // namespace lockstep::lock
