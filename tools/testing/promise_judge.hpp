#pragma once

#include "tools/testing/key_store.hpp"
#include "tools/testing/plan.hpp"

#include <any>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <typeindex>
#include <vector>

namespace lockstep::own {

/// OWN-1 for users' workers: the promises that they have stated, and exceptions.
class PromiseJudge final : State {
public:
    PromiseJudge(const Plan& plan, const KeyStore& store, Journal& journal)
        : plan_(plan), store_(store), journal_(journal) {}

    /// Keeps a note for the story of a broken promise.
    void remember(const Note& note, const std::string& key = {}) { past_.push_back({note, key}); }
    /// The last note of this process was followed by a crash, or tells of a failed request.
    void on_trouble(sim::ProcessId process);
    void on_change();
    /// The code of a worker has run, and may have changed what is shared.
    void on_pause();
    void on_end();
    /// The worker does not finish, so the promises about the end cannot be judged.
    void on_no_end(sim::ProcessId worker, Duration waited);
    void on_check(sim::ProcessId worker, std::string_view promise, bool holds);
    void on_exception(sim::ProcessId worker, std::string_view what);
    std::any& share(const std::type_info& type);

    bool waits_for_end() const;
    void report(harness::Outcome& outcome) const;

private:
    struct Remembered {
        Note note;
        std::string key;  ///< empty if the note is not about a key
        bool troubled = false;
    };
    /// What the promise that is being judged has looked at.
    struct Sight {
        std::set<std::string> keys;
        bool more_than_keys = false;
        bool effects = false;
        bool used = false;  ///< a worker has used some of it, so the promise could have failed
    };

    std::vector<std::string> keys() const override;
    const std::vector<std::string>& effects() const override;
    const std::any& get(std::string_view key) const override;
    std::any& shared_slot(const std::type_info& type) const override;

    void judge(const StatedPromise& promise);
    std::string sight_text() const;
    void object(std::string kind, sim::ProcessId process, const std::string& text,
                std::string cause);

    const Plan& plan_;
    const KeyStore& store_;
    Journal& journal_;
    std::vector<Remembered> past_;
    std::set<std::string, std::less<>> exercised_;
    std::set<std::string, std::less<>> checked_;
    std::set<std::type_index> shared_by_workers_;
    bool broken_ = false;
    mutable std::map<std::type_index, std::any> shared_;
    mutable Sight sight_;
};

}  // namespace lockstep::own
