#pragma once

#include "harness/verdict/describe.hpp"
#include "scenarios/format/resolve.hpp"
#include "tools/repro/explain/chronicle.hpp"

#include <string>
#include <vector>

namespace lockstep::repro {

/// Appends the sentence, with a space between. Does nothing if it is empty.
inline void add_sentence(std::string& text, const std::string& sentence) {
    if (!sentence.empty()) text += (text.empty() ? "" : " ") + sentence;
}

/// The wording of explanations. Describes an event as a predicate; its subject is the process.
class Phrases {
public:
    Phrases(const Chronicle& log, const scenario::Resolved& settings)
        : log_(log), plan_(settings.plan), names_(log.outcome(), settings.plan) {}

    /// Returns text such as "is elected leader, term 7". If the kind of event has no phrase,
    /// returns its name and fields.
    std::string text(Place place) const;
    std::string who(sim::ProcessId process) const { return names_.process(process); }
    std::string who(Place place) const { return who(log_.actor(place)); }
    std::string lock(LockId id) const { return names_.lock(id); }
    /// Returns the client of a session, or "session 5" if no event names the client.
    std::string client(SessionId session) const;
    std::string holder(FencingToken token, Place by) const;
    std::string when(Place place) const;  ///< "12.300", or "the end" for `nowhere`
    std::string when(sim::SimTime at) const { return text::seconds_text(at.ns); }
    /// Returns the time from one place to the other, such as "1.204 s".
    std::string between(Place from, Place to) const;
    /// Returns "for 8.000 s, until 13.900", or "until the end of the run" if `to` is `nowhere`.
    std::string lasting(Place from, Place to) const;
    std::string fault(std::uint32_t position, sim::ProcessId hit = {}) const {
        return names_.fault_at(position, hit);
    }
    /// Like fault(), but also says where in its turn the fault struck a worker.
    std::string strike(Place started) const;
    /// Returns text such as ", between its check and its write", or "".
    std::string place_in_turn(Place place) const;
    std::string token(FencingToken token) const { return names_.token(token); }  ///< ", token 3"
    std::string in_brackets(FencingToken token) const { return names_.token(token, " (", ")"); }
    const harness::Names& names() const { return names_; }

    /// Returns seconds with three decimals. Spans under a millisecond get a smaller unit.
    static std::string span(Duration d);
    /// "a, b and c"
    static std::string listed(const std::vector<std::string>& words);

private:
    const Chronicle& log_;
    const sim::FaultPlan& plan_;
    harness::Names names_;
};

}  // namespace lockstep::repro
