#pragma once

#include "tools/testing/common/evidence.hpp"
#include "tools/testing/common/key_store.hpp"
#include "tools/testing/common/plan.hpp"

#include <any>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <typeindex>
#include <vector>

namespace lockstep::tools::testing {

/// The rule Own: the promises that the user has stated, checks, assertions and exceptions.
class PromiseChecker final : State {
public:
    struct Shared {
        std::any facts;
        bool used = false;                 ///< by a worker
        std::span<const std::byte> bytes;  ///< empty unless they are the whole value
    };

    PromiseChecker(const Plan& plan, KeyStore& store, Journal& journal, Evidence& evidence);

    void on_change();
    /// The code of a worker has run. It may have changed what is shared, or failed an assertion.
    void on_pause(Actor worker);
    /// Returns true if each `eventually` has been true in some call of this function.
    bool has_reached_goals();
    void give_up_goals(std::uint64_t calls);
    void on_end();
    void on_check(Actor worker, std::string_view promise, bool holds);
    /// Call this in a handler. Rethrows what only the test framework can handle.
    void on_exception(Actor worker);
    void on_mistake(Actor worker, const std::string& text);
    /// Objects, and tells of the troubles that came before.
    void report(std::string kind, Actor actor, const std::string& text, std::string cause,
                bool is_about_end = false);

    Shared& share(const std::type_info& type);
    const std::map<std::type_index, Shared>& shared_facts() const { return shared_; }
    /// After a failed assertion, the workers must not reach it again.
    bool has_failed_assertion() const { return failed_assertion_; }

private:
    /// What the promise that is being judged has looked at.
    struct Sight {
        bool lists_keys = false;
        std::set<std::string> keys{};
        bool more_than_keys = false;
        bool effects = false;
        bool used = false;  ///< a worker has used some of it, so the promise could have failed
    };

    std::vector<std::string> keys() const override;
    const std::vector<std::string>& effects() const override;
    const std::any& get(std::string_view key) const override;
    std::any& shared_slot(const std::type_info& type) const override;
    std::any& service_slot(const std::type_info& type) const override;

    bool is_true(std::size_t promise, bool lists_keys = false);
    void check(std::size_t promise);
    void look_at_assertions(Actor actor);
    void on_assertion(Actor actor);
    std::string sight_text() const;
    std::vector<Note> story_before(Note last) const;
    std::string troubles_text() const;

    const Plan& plan_;
    KeyStore& store_;
    Journal& journal_;
    Evidence& evidence_;
    std::uint64_t failed_assertions_;
    bool failed_assertion_ = false;
    bool has_shared_ = false;
    std::set<std::size_t> reached_;
    mutable std::map<std::type_index, Shared> shared_;
    mutable Sight sight_;
};

}  // namespace lockstep::tools::testing
