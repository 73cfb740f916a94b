#pragma once

#include "harness/run.hpp"
#include "harness/services.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/scenario_text.hpp"
#include "tools/repro/narrator.hpp"

#include <algorithm>
#include <sstream>
#include <string>
#include <variant>
#include <vector>

namespace lockstep::test::models {

using properties::PropertyId;

/// A few runs of a model with an unfenced store.
class Runs {
public:
    /// `faults` are inline tables of TOML. `sets` are arguments of --set, with spaces between them.
    Runs(const std::string& service, const std::string& faults, const std::string& sets,
         std::uint64_t seeds = 3) {
        const auto servers = std::min(3U, harness::find_service(service)->face.most_servers);
        scenario_ =
            scenario_from("service = '" + service + "'\nfault = [" + faults +
                          "]\n[resource]\nfencing = 'none'\n[run]\nfaults_for = "
                          "'80s'\nexact_times = true\nbudget = 'unlimited'\n[cluster]\nservers = " +
                          std::to_string(servers) + "\n");
        std::vector<std::string> all;
        std::istringstream words(sets);
        for (std::string word; words >> word;) all.push_back(word);
        if (const auto done = scenario::apply_sets(scenario_, all); !done)
            FAIL(scenario::to_string(done.error()));
        REQUIRE(harness::check_service(scenario_));
        for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
            outcomes_.push_back(
                harness::run(scenario_, seed, {.keep_log = true, .keep_messages = true}));
            REQUIRE((outcomes_.back().end == harness::End::Finished));
        }
    }

    bool always(PropertyId id) const {
        return std::ranges::all_of(outcomes_, [&](const auto& one) {
            return report(one, id).verdict == properties::Verdict::Violated;
        });
    }
    /// True if each run judged the property, and none violated it.
    bool held(PropertyId id) const {
        return std::ranges::all_of(outcomes_, [&](const auto& one) {
            return report(one, id).verdict == properties::Verdict::Held;
        });
    }
    /// True if the cause of a violation in any run has these words.
    bool blames(PropertyId id, const std::string& words) const {
        return std::ranges::any_of(outcomes_, [&](const harness::Outcome& one) {
            const auto& first = report(one, id).first;
            if (!first) return false;
            const std::string cause =
                repro::explain(one, harness::resolve(scenario_, one.seed), *first).cause;
            UNSCOPED_INFO(cause);
            return cause.contains(words);
        });
    }
    bool notes(const std::string& words) const {
        for (const harness::Outcome& one : outcomes_)
            for (const harness::LoggedEvent& logged : one.log)
                if (const auto* line = std::get_if<harness::MessageLine>(&logged.what);
                    line != nullptr && line->text.contains(words))
                    return true;
        return false;
    }
    /// Returns when such events happened in the first run.
    template <class Event>
    std::vector<Duration> times() const {
        std::vector<Duration> all;
        for (const harness::LoggedEvent& logged : outcomes_.front().log)
            if (std::get_if<Event>(std::get_if<events::Event>(&logged.what)) != nullptr)
                all.push_back(logged.at - sim::SimTime{});
        return all;
    }

    std::vector<std::uint64_t> digests() const {
        std::vector<std::uint64_t> all;
        all.reserve(outcomes_.size());
        for (const harness::Outcome& one : outcomes_) all.push_back(one.digest);
        return all;
    }

private:
    static const properties::Report& report(const harness::Outcome& outcome, PropertyId id) {
        return outcome.reports.at(static_cast<std::size_t>(id));
    }

    scenario::Scenario scenario_;
    std::vector<harness::Outcome> outcomes_;
};

/// One client holds the lock throughout the faults.
inline std::string leading(const std::string& more = "") {
    return "lease.ttl=15s workload.kind=election workload.hold=80s " + more;
}
inline constexpr const char* careful = "service_settings.careful_client=true";
inline constexpr const char* holder_cut_off =
    "{kind='cut', aim='holder', peers=['servers'], at='10s', for='65s'}";

}  // namespace lockstep::test::models
