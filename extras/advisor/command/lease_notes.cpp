#include "extras/advisor/command/lease_notes.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/page/plot.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <initializer_list>
#include <string_view>

namespace lockstep::advisor::command {
namespace {

using OptionNames = std::initializer_list<std::string_view>;

std::string no_effect_text(const std::vector<std::string>& options, std::string_view why) {
    return fmt::format("{} {} no effect: {}", joined(options, ", "),
                       options.size() == 1 ? "has" : "have", why);
}

/// Allows for the rounding of a range to three digits.
bool is_about(Duration a, Duration b) {
    return std::abs((a - b).ns) <= std::max(a, b).ns / 100;
}

class UnusedOptions {
public:
    explicit UnusedOptions(const lease::command::LeaseArguments& arguments)
        : arguments_(arguments) {}

    std::vector<std::string> take() { return std::move(notes_); }

    void check_reading(const Conditions& world) {
        std::string formats;
        for (const Source* source :
             {&world.pauses, &world.round_trip, &world.disk, &world.outages, &world.partitions,
              &world.failovers, &world.crashes, &world.deploys})
            if (!source->series.files.empty()) formats += source->series.format + " ";
        std::vector<std::string> options = arguments_.given_for_reading;
        // This option also applies to the log of --observed.
        if (!arguments_.observed.empty()) std::erase(options, "--skip-unreadable");
        if (formats.empty() && !options.empty())
            notes_.push_back(no_effect_text(options, "no input is a file"));
        if (formats.empty()) return;
        // The readers themselves object to a --where, --cumulative or --pattern without effect.
        for (const std::string_view option : {"--column", "--unit", "--decimal", "--dates"})
            if (!any_reader_uses(formats, option))
                no_effect({option}, "the format of each input settles this");
    }

    void check_settings(const SweepPlan& plan) {
        const lease::Preset* preset = lease::preset(arguments_.preset);
        const lease::Preset* emitted = lease::preset(arguments_.emit);
        if (preset != nullptr && emitted != nullptr &&
            preset->setting.system != emitted->setting.system)
            notes_.push_back(
                fmt::format("the figures are those of --emit {}, not those of --preset {}",
                            arguments_.emit, arguments_.preset));
        bool has_range = plan.searched;
        const std::array<std::pair<std::string_view, const std::string*>, 4> axes{
            {{"lease", &arguments_.lease},
             {"renew", &arguments_.renew},
             {"deadline", &arguments_.deadline},
             {"lock-delay", &arguments_.lock_delay}}};
        for (const auto& [axis, text] : axes) {
            const lease::Choice choice = lease::parse_choice(axis, *text).value();
            has_range = has_range || (choice.is_range() && choice.listed.empty());
            if (!text->empty()) check_axis(axis, *text, choice, plan.settings);
        }
        if (!has_range) no_effect({"--points"}, "no setting is a range, such as --lease 2s..120s");
        if (plan.now && std::ranges::any_of(plan.settings, [&](const lease::Setting& setting) {
                return setting.lock_delay != plan.now->lock_delay;
            }))
            notes_.push_back(fmt::format("--lock-delay does not apply to --now, whose delay is {}",
                                         text::span_text(plan.now->lock_delay)));
        const Source& failovers = plan.world.failovers;
        if (given("--failovers") && failovers.any() && !failovers.happens() &&
            !failovers.said.contains('/'))
            notes_.emplace_back(
                "--failovers has no rate, so it changes only the figure 'failover adds'; write it "
                "like '1/week x 3s'");
    }

    void check_part() {
        const char* why = "a part gives no answer; repeat this with --from";
        // A target is not listed here, because it can add settings to those of the part.
        no_effect({"--loss-cost", "--without-allowance", "--observed"}, why);
        if (!arguments_.emit.empty())
            notes_.emplace_back("--emit prints no settings for a part; repeat it with --from");
        if (arguments_.json.empty())
            notes_.emplace_back("this part is not stored; add --json PART.json");
    }

    void check_results(const Sweep& sweep, const Conclusions& conclusions) {
        if (!arguments_.from.empty()) no_effect({"--jobs"}, "--from simulates nothing");
        if (arguments_.json == "-" || arguments_.html == "-")
            no_effect({"--verbose"}, "the report takes the place of the tables");
        if (!arguments_.plots.empty() && drawings(sweep, conclusions).empty())
            no_effect({"--plots"}, "one setting without logs gives no plot");
        if (sweep.shards == 1 && recommended_setting(sweep, conclusions) == nullptr)
            no_effect({"--loss-cost"}, "no setting is recommended");
    }

private:
    bool given(std::string_view option) const {
        return std::ranges::contains(arguments_.given, option);
    }

    void no_effect(OptionNames options, std::string_view why) {
        std::vector<std::string> found;
        for (const std::string_view option : options)
            if (given(option)) found.emplace_back(option);
        if (!found.empty()) notes_.push_back(no_effect_text(found, why));
    }

    /// Reports values that a system has rounded or ignored, and values that were left out.
    void check_axis(std::string_view axis, const std::string& text, const lease::Choice& choice,
                    const std::vector<lease::Setting>& settings) {
        const auto value = [axis](const lease::Setting& s) { return lease::parameter(s, axis); };
        const auto is_tried = [&](Duration wanted) {
            return std::ranges::any_of(
                settings, [&](const lease::Setting& s) { return is_about(value(s), wanted); });
        };
        const auto follows = [&](const lease::Setting& s) {
            return is_about(value(s), choice.values(s.lease, 1).front());
        };
        // Of a range, this checks both ends.
        if (choice.is_range() ? std::ranges::all_of(choice.values({}, 2), is_tried)
                              : std::ranges::all_of(settings, follows))
            return;
        const Duration low = value(std::ranges::min(settings, {}, value));
        const Duration high = value(std::ranges::max(settings, {}, value));
        std::string instead = text::span_text(low);
        if (low != high && choice.is_range()) {
            instead += " to " + text::span_text(high);
        } else if (low != high) {
            const lease::Setting& example = *std::ranges::find_if_not(settings, follows);
            instead = fmt::format("{} for a lease of {}", text::span_text(value(example)),
                                  text::span_text(example.lease));
        }
        const std::string& system = settings.front().system;
        notes_.push_back(fmt::format(
            "--{} {} is not simulated as given: with {}the other options, it is {}", axis, text,
            system.empty() ? "" : "the rules of " + system + " and ", instead));
    }

    const lease::command::LeaseArguments& arguments_;
    std::vector<std::string> notes_;
};

}  // namespace

std::vector<std::string> unused_options(const lease::command::LeaseArguments& arguments,
                                        const SweepPlan& plan, const Sweep& sweep,
                                        const Conclusions& conclusions) {
    UnusedOptions unused(arguments);
    if (arguments.from.empty()) {
        unused.check_reading(plan.world);
        unused.check_settings(plan);
    }
    if (sweep.shards > 1) unused.check_part();
    unused.check_results(sweep, conclusions);
    return unused.take();
}

}  // namespace lockstep::advisor::command
