#pragma once

#include "core/base/state_reader.hpp"
#include "core/resource/types.hpp"
#include "core/resource/withheld.hpp"

namespace lockstep::resource {

/// A store that one lock protects. The store itself makes the final decision on who may write. It
/// decides requests one by one, in the order of their arrival.
///
/// * `Fenced`: the store remembers the highest (token, n) that it has seen. It accepts a write with
///   a higher (token, n), repeats its answer if the last accepted write comes again, and refuses
///   all other writes. It refuses a read with a lower token. After a read with a higher token, the
///   store remembers (token, 0). Otherwise an older holder could still write after this read.
/// * `None`: every write is accepted, except a repeat of the last one, which gets the same answer.
///
/// Calls are refused: a store is not an endpoint.
///
/// Source: Kleppmann, "How to do distributed locking" (2016), on fencing tokens.
class Store {
public:
    Store(Fencing mode, Record recovered) : mode_(mode), record_(recovered) {}

    void step(Input&& input, Effects& effects);

    const Record& record() const { return record_; }

private:
    friend StateReader;

    void decide(NodeId from, const wire::Write& write, Effects& effects);
    void decide(NodeId from, const wire::Read& read, Effects& effects);
    void decide(NodeId from, const wire::Call& call, Effects& effects);
    bool repeats(const wire::Write& write) const;
    bool admits(const wire::Write& write) const;

    Fencing mode_;
    Record record_;
    Withheld withheld_;
};

}  // namespace lockstep::resource
