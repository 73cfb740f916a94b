#pragma once

#include "core/events/lock_events.hpp"
#include "sim/types.hpp"

#include <cstdint>
#include <initializer_list>
#include <set>
#include <variant>
#include <vector>

namespace lockstep::properties {

/// The ordinal of an earlier event that the violating event contradicts.
using Witness = Strong<struct WitnessTag, std::uint64_t>;
using GroupNumber = Strong<struct GroupNumberTag, std::uint32_t>;
/// The adversary's calls over HTTP, from one.
using CallNumber = Strong<struct CallNumberTag, std::uint64_t>;
/// The place of a lock in the scenario, from one. A table gives a lock with a name another LockId.
using ListedLock = Strong<struct ListedLockTag, std::uint64_t>;

using Mention = std::variant<sim::ProcessId, LockId, ListedLock, SessionId, RequestSeq, CallNumber,
                             FencingToken, LogIndex, Term, GroupNumber, sim::SimTime, Witness>;

/// What a note or the evidence of a violation is about. Explanations start from these facts, so
/// nobody has to read the sentence.
class Mentions {
public:
    Mentions() = default;
    Mentions(std::initializer_list<Mention> some);

    void add(const Mention& one);
    bool has(const Mention& one) const;
    /// In ascending order.
    const std::vector<Mention>& all() const { return all_; }
    template <class Kind>
    std::set<Kind> of() const {
        std::set<Kind> found;
        for (const Mention& one : all_)
            if (const Kind* value = std::get_if<Kind>(&one)) found.insert(*value);
        return found;
    }

private:
    std::vector<Mention> all_;
};

/// While this object lives, cite() adds to `mentions`. Otherwise cite() records nothing.
class Citing {
public:
    explicit Citing(Mentions& mentions);
    ~Citing();
    Citing(const Citing&) = delete;
    Citing& operator=(const Citing&) = delete;
    Citing(Citing&&) = delete;
    Citing& operator=(Citing&&) = delete;

private:
    Mentions* outer_;
};

// Call these where a sentence names something.
void cite(const Mention& one);
void cite(const Mentions& some);
/// Returns the number, for the sentence. Zero names nothing.
template <class Tag, class Rep>
Rep cite(Strong<Tag, Rep> id) {
    if (id) cite(Mention(id));
    return id.value;
}

/// Cites the session, lock, request and token of an event, a message or a command.
template <class... Kinds>
void cite_fields(const std::variant<Kinds...>& record) {
    std::visit(
        [](const auto& one) {
            if constexpr (requires { one.session.value; }) cite(one.session);
            if constexpr (requires { one.lock.value; }) cite(one.lock);
            if constexpr (requires { one.seq.value; }) cite(one.seq);
            if constexpr (requires { one.token.value; }) cite(one.token);
        },
        record);
}

}  // namespace lockstep::properties
