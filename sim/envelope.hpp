#pragma once

#include "core/base/assert.hpp"
#include "core/base/codec.hpp"
#include "sim/types.hpp"

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <new>
#include <string>
#include <type_traits>
#include <utility>

namespace lockstep::sim {

/// Describes a type that can be the content of a message. Specialise it for each such type:
///   static constexpr std::uint16_t kind;       (unique in a run)
///   static constexpr const char* name;         (unique in a run)
///   static std::uint16_t kind_of(const T&);    (optional: a variant's kind, by alternative)
///   static constexpr bool encoded = true;      (optional: the value holds only wire bytes)
///   static void encode(const T&, Writer&);
///   static bool decode(Reader&, T&);
///   static std::string print(const T&);
/// The type must be copyable, have a default value, and move without throwing.
template <class T>
struct PayloadTraits;

/// The operations on a payload of one type.
struct PayloadOps {
    const char* name;
    bool flat;  ///< stored inline, moved by copying its bytes, needs no destructor
    void (*move)(std::byte* from, std::byte* to) noexcept;  ///< also destroys the value at `from`
    void (*clone)(const std::byte* from, std::byte* to);
    void (*destroy)(std::byte* at) noexcept;
    void (*encode)(const std::byte* at, Writer& out);
    /// Makes a value at `to` even if decoding fails.
    bool (*decode)(Reader& in, std::byte* to, std::uint16_t& kind);
    std::string (*print)(const std::byte* at);
    bool encoded = false;  ///< its sender has used a codec, so another one would test nothing
};

/// The content of a message. Move-only. Small values are stored inline, larger ones on the heap.
/// Each type has one table of operations (PayloadOps).
class Payload {
public:
    static constexpr std::size_t inline_size = 96;

    Payload() = default;
    Payload(Payload&& o) noexcept { take(o); }
    Payload& operator=(Payload&& o) noexcept {
        if (this != &o) {
            reset();
            take(o);
        }
        return *this;
    }
    ~Payload() { reset(); }

    template <class T>
    static Payload make(T&& value);
    template <class T>
    void assign(T&& value);  ///< `value` must not be a part of this payload
    template <class T>
    T& get();  ///< asserts that the payload holds a T
    template <class T>
    const T& get() const;
    template <class T>
    bool holds() const;

    bool empty() const { return ops_ == nullptr; }
    void reset() noexcept {
        if (ops_ != nullptr && !ops_->flat) ops_->destroy(storage_);
        ops_ = nullptr;
    }

    /// Used when the network duplicates a message.
    Payload clone() const;
    /// Encodes the payload for the wire and returns the decoded result. Asserts that decoding
    /// works.
    Payload recode(Writer& scratch) const;
    bool is_encoded() const { return ops_ != nullptr && ops_->encoded; }
    std::size_t encoded_size(Writer& scratch) const;
    std::uint16_t kind() const { return kind_; }  ///< kind of message; faults can select it
    const char* type_name() const { return ops_ == nullptr ? "nothing" : ops_->name; }
    std::string print() const { return ops_ == nullptr ? "nothing" : ops_->print(storage_); }

private:
    template <class T>
    static constexpr bool fits =
        sizeof(T) <= inline_size && alignof(T) <= alignof(std::max_align_t);
    template <class T>
    struct Store;
    template <class T>
    static const PayloadOps ops_of;

    void take(Payload& o) noexcept {
        ops_ = o.ops_;
        kind_ = o.kind_;
        if (ops_ == nullptr) return;
        if (ops_->flat)
            std::memcpy(storage_, o.storage_, inline_size);
        else
            ops_->move(o.storage_, storage_);
        o.ops_ = nullptr;
    }

    const PayloadOps* ops_ = nullptr;
    std::uint16_t kind_ = 0;
    alignas(std::max_align_t) std::byte storage_[inline_size];
};

/// How a value of the type is stored: inline, or as a pointer to the heap.
template <class T>
struct Payload::Store {
    static_assert(std::is_nothrow_move_constructible_v<T>);

    static T& at(std::byte* storage) {
        if constexpr (fits<T>)
            return *std::launder(reinterpret_cast<T*>(storage));
        else
            return **std::launder(reinterpret_cast<T**>(storage));
    }
    static const T& at(const std::byte* storage) { return at(const_cast<std::byte*>(storage)); }
    template <class... Args>
    static T& make(std::byte* storage, Args&&... args) {
        if constexpr (fits<T>)
            return *::new (storage) T(std::forward<Args>(args)...);
        else
            return **::new (storage) T*(new T(std::forward<Args>(args)...));
    }
    static void destroy(std::byte* storage) noexcept {
        if constexpr (fits<T>)
            at(storage).~T();
        else
            delete &at(storage);
    }
    static void move(std::byte* from, std::byte* to) noexcept {
        if constexpr (fits<T>) {
            ::new (to) T(std::move(at(from)));
            at(from).~T();
        } else {
            ::new (to) T*(&at(from));
        }
    }
    static std::uint16_t kind_of(const T& value) {
        if constexpr (requires { PayloadTraits<T>::kind_of(value); })
            return PayloadTraits<T>::kind_of(value);
        else
            return PayloadTraits<T>::kind;
    }
    static void clone(const std::byte* from, std::byte* to) { make(to, at(from)); }
    static void encode(const std::byte* from, Writer& out) {
        PayloadTraits<T>::encode(at(from), out);
    }
    static bool decode(Reader& in, std::byte* to, std::uint16_t& kind) {
        T& value = make(to);
        const bool good = PayloadTraits<T>::decode(in, value);
        kind = kind_of(value);
        return good;
    }
    static std::string print(const std::byte* from) { return PayloadTraits<T>::print(at(from)); }
};

template <class T, class = void>
inline constexpr bool is_encoded_payload = false;
template <class T>
inline constexpr bool is_encoded_payload<T, std::enable_if_t<PayloadTraits<T>::encoded>> = true;

template <class T>
inline constexpr PayloadOps Payload::ops_of = {
    PayloadTraits<T>::name, fits<T>&& std::is_trivially_copyable_v<T>,
    &Store<T>::move,        &Store<T>::clone,
    &Store<T>::destroy,     &Store<T>::encode,
    &Store<T>::decode,      &Store<T>::print,
    is_encoded_payload<T>,
};

template <class T>
Payload Payload::make(T&& value) {
    Payload made;
    made.assign(std::forward<T>(value));
    return made;
}

template <class T>
void Payload::assign(T&& value) {
    using Value = std::remove_cvref_t<T>;
    reset();
    kind_ = Store<Value>::kind_of(value);
    Store<Value>::make(storage_, std::forward<T>(value));
    ops_ = &ops_of<Value>;
}

template <class T>
bool Payload::holds() const {
    return ops_ == &ops_of<T>;
}

template <class T>
T& Payload::get() {
    LOCKSTEP_ASSERT(holds<T>(), "the payload holds {}, but the code expected {}", type_name(),
                    PayloadTraits<T>::name);
    return Store<T>::at(storage_);
}

template <class T>
const T& Payload::get() const {
    LOCKSTEP_ASSERT(holds<T>(), "the payload holds {}, but the code expected {}", type_name(),
                    PayloadTraits<T>::name);
    return Store<T>::at(storage_);
}

struct Envelope {
    ProcessId from;
    ProcessId to;
    SimTime sent;
    Payload payload;
};

}  // namespace lockstep::sim
