#pragma once

#include "core/holder/calls.hpp"
#include "scenarios/services/lockstepd/sides/sides.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

/// How the calls and answers of core/holder pass between two versions.
namespace lockstep::sides {

/// Enumerators travel as places in these lists, because their numbers may change.
inline constexpr std::array call_verbs{
    holder::Call::Verb::OpenSession,  holder::Call::Verb::RenewSession,
    holder::Call::Verb::CloseSession, holder::Call::Verb::Acquire,
    holder::Call::Verb::Renew,        holder::Call::Verb::Release,
    holder::Call::Verb::Watch};
inline constexpr std::array answer_kinds{
    holder::Answer::Kind::Yes,         holder::Answer::Kind::No,
    holder::Answer::Kind::NotNow,      holder::Answer::Kind::Unknown,
    holder::Answer::Kind::Silence,     holder::Answer::Kind::NotSent,
    holder::Answer::Kind::WaitTooLong, holder::Answer::Kind::BadCertificate,
    holder::Answer::Kind::Unsupported, holder::Answer::Kind::Rejected};

/// A value that the list lacks counts as its last one.
std::uint64_t place_in(const auto& list, auto value) {
    return static_cast<std::uint64_t>(std::find(list.begin(), list.end() - 1, value) -
                                      list.begin());
}

inline void put_call(const holder::Call& call, base_calls::Words& out) {
    out.put(place_in(call_verbs, call.verb), call.session, call.lock, call.lease.ns, call.wait.ns,
            call.value, call.at_least.ns, call.token.value, call.after_at_least, call.keeps_place,
            call.cluster, call.wants_members);
}

inline holder::Call read_call(base_calls::Reading& in) {
    holder::Call call;
    call.verb = call_verbs.at(in.word());
    call.session = in.text();
    call.lock = in.text();
    call.lease.ns = in.signed_word();
    call.wait.ns = in.signed_word();
    call.value = in.text();
    call.at_least.ns = in.signed_word();
    call.token.value = in.word();
    call.after_at_least = in.word() != 0;
    call.keeps_place = in.word() != 0;
    call.cluster = in.text();
    call.wants_members = in.word() != 0;
    return call;
}

inline void put_answer(const holder::Answer& answer, base_calls::Words& out) {
    out.put(place_in(answer_kinds, answer.kind), answer.session, answer.token.value,
            answer.valid_for.ns, answer.holder, answer.value, answer.cluster, answer.locks.size());
    for (const auto& [lock, token] : answer.locks) out.put(lock, token.value);
    for (const std::string& member : answer.members) out.put(member);
}

inline holder::Answer take_answer(base_calls::Reading in) {
    holder::Answer answer;
    answer.kind = answer_kinds.at(in.word());
    answer.session = in.text();
    answer.token.value = in.word();
    answer.valid_for.ns = in.signed_word();
    answer.holder = in.text();
    answer.value = in.text();
    answer.cluster = in.text();
    for (std::uint64_t left = in.word(); left > 0; --left) {
        const std::string lock(in.text());
        answer.locks[lock].value = in.word();
    }
    while (!in.rest.empty()) answer.members.emplace_back(in.text());
    return answer;
}

}  // namespace lockstep::sides
