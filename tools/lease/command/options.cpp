#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "support/text/text.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/cli/option_checks.hpp"
#include "tools/lease/command/commands.hpp"
#include "tools/lease/command/lease_scenario.hpp"
#include "tools/lease/command/reading_options.hpp"
#include "tools/lease/settings/emit.hpp"
#include "tools/lease/settings/setting.hpp"

#include <string>
#include <vector>

namespace lockstep::lease::command {
namespace {

/// Adds the options of `lease`, in groups. Remembers which options cannot be combined with a sweep
/// that is read from a file.
class LeaseOptions {
public:
    LeaseOptions(CLI::App& command, LeaseArguments& arguments)
        : command_(command), arguments_(arguments) {}

    void add() {
        add_scenario();
        add_world();
        add_reading();
        reading_group_ = group_;
        add_settings();
        add_simulation();
        add_questions();
        add_results();
        remember_given();
    }

private:
    CLI::Option* text(const char* name, std::string& to, const char* help, const char* type) {
        return grouped(command_.add_option(name, to, help)->type_name(type)->check(not_empty()));
    }
    /// Adds an option that takes several words, such as the files of a shell pattern.
    void list(const char* name, std::string& to, const char* help, const char* type) {
        const auto store = [&to](const CLI::results_t& words) {
            to = joined(words, std::string(1, LeaseArguments::list_separator));
            return true;
        };
        grouped(command_.add_option(name, CLI::callback_t(store), help)
                    ->type_name(type)
                    ->expected(1, -1)
                    ->allow_extra_args()
                    ->check(not_empty()));
    }
    /// Refuses an empty value. It usually comes from an unset shell variable, not from a user who
    /// wanted to leave out the option.
    static CLI::Validator not_empty() {
        return {[](std::string& said) {
                    return said.empty() ? "found nothing; expected a value" : std::string();
                },
                ""};
    }
    CLI::Option* number(const char* name, std::uint64_t& to, const char* help) {
        return grouped(cli::add_number(&command_, name, to, help));
    }
    CLI::Option* grouped(CLI::Option* option) {
        option->group(group_);
        if (of_the_sweep_) sweep_.push_back(option);
        return option;
    }

    void add_scenario() {
        command_.add_option("scenario", arguments_.scenario,
                            "Scenario in which to compare leases, instead of using logs");
        group_ = "With a scenario (--lease, --renew, --budget, --jobs and output files also apply)";
        number("--seeds", arguments_.seeds, "Number of runs for each setting (default 400)");
        cli::add_sets(&command_, arguments_.sets);
        command_.get_option("--set")->group(group_);
        grouped(cli::add_value(&command_, "--vary", arguments_.vary, "KEY=A,B",
                               "Tries each lease with each of these values of a scenario's key")
                    ->allow_extra_args(false));
    }

    void add_world() {
        group_ = "Inputs (DATA is one or more log files, or estimates such as '1/day x 2s..20s')";
        list("--pauses", arguments_.pauses,
             "Pauses of the lock holder, such as gc.log or 1/day x 2s..20s", "DATA");
        list("--rtt", arguments_.rtt,
             "Round trips to the lock service, such as ping.txt or 1ms..5ms", "DATA");
        list("--disk", arguments_.disk, "Sync times of the lock service's disks", "DATA");
        list("--outages", arguments_.outages,
             "Outages of the whole service, such as 2/month x 5s..90s", "DATA");
        list("--partitions", arguments_.partitions,
             "Times when only the holder cannot reach the service", "DATA");
        list("--failovers", arguments_.failovers,
             "How often the service changes its leader, such as 1/week", "DATA");
        list("--crashes", arguments_.crashes, "How often the lock holder crashes (default 1/week)",
             "RATE");
        list("--deploys", arguments_.deploys,
             "How often the holder restarts cleanly (default: not counted)", "RATE");
        text("--drift", arguments_.drift,
             "How slow the holder's clock may run, such as 200ppm or 0.5%", "SHARE");
    }

    void add_reading() {
        group_ = "Reading the inputs (`lockstep data --help` lists the formats)";
        for (CLI::Option* option : add_reading_options(&command_, arguments_)) grouped(option);
        command_
            .add_flag("--skip-unreadable", arguments_.skip_unreadable,
                      "Gives advice even if some values cannot be read")
            ->group(group_);
    }

    void add_settings() {
        group_ = "Settings to try (at most two ranges)";
        text("--lease", arguments_.lease,
             "Lease length, such as 15s, the list 15s,20s,26s or the range 2s..120s", "SPAN");
        text("--renew", arguments_.renew, "Renewal interval, such as 5s, 1s..10s, lease/3 or never",
             "SPAN");
        text("--job", arguments_.job,
             "Job length for --renew never, such as 2m..10m or '24/day x 10m'", "SPAN");
        text("--deadline", arguments_.deadline,
             "How long the holder works without a renewal, such as 10s or lease-30s", "SPAN");
        text("--lock-delay", arguments_.lock_delay,
             "How long nobody gets a lock after its lease expired", "SPAN");
        std::vector<std::string> names;
        for (const Preset& known : lease::presets()) names.emplace_back(known.name);
        text("--preset", arguments_.preset,
             "Lock system to simulate; see the list below (default lockstep)", "NAME")
            ->check(CLI::IsMember(names).description(""));
        grouped(
            command_.add_flag("--release-on-cancel", arguments_.release_on_cancel,
                              "Assumes that the Kubernetes leader releases its lease on shutdown"));
        number("--points", arguments_.points, "Number of values to try in a range (default 20)")
            ->check(CLI::Range(2, 1'000).description(""));
        grouped(command_.add_flag(
            "--without-defaults", arguments_.without_defaults,
            "Skips the comparison with the usual leases of etcd, Kubernetes and others"));
    }

    void add_simulation() {
        group_ = "Simulation";
        text("--span", arguments_.span, "Simulated time (default 90d, or 3 x the longest log)",
             "SPAN");
        number("--seed", arguments_.seed, "Random seed (default 1)");
        text("--budget", arguments_.budget, "Stops after this time, with less precise results",
             "SPAN")
            ->check(cli::wall_time());
        grouped(command_.add_flag("--every-renewal", arguments_.every_renewal,
                                  "Simulates every renewal, even in calm periods; this is slow"));
        text("--shard", arguments_.shard,
             "Simulates only part I of N of the settings; --from combines the parts", "I/N");
        of_the_sweep_ = false;
        cli::add_jobs(&command_, arguments_.jobs, "Threads (default: one for each core)");
        command_.get_option("--jobs")->group(group_);
    }

    void add_questions() {
        group_ = "Costs and targets";
        grouped(
            cli::add_value(&command_, "--want", arguments_.wants, "WANT",
                           "Target to meet, such as 'losses < 1/month' or 'outage survived > 60s'")
                ->allow_extra_args(false));
        text("--loss-cost", arguments_.loss_cost,
             "Time that each expired lease costs you (default 10m, unless --want limits losses)",
             "SPAN");
        grouped(command_.add_flag("--without-allowance", arguments_.without_allowance,
                                  "Assumes that your inputs include the worst pause and outage"));
        of_the_sweep_ = true;
        text("--now", arguments_.now,
             "Your current lease, or lease/deadline/renewal such as 15s/10s/2s", "SETTING");
        of_the_sweep_ = false;
        text("--emit", arguments_.emit, "Prints the advice as configuration for this system",
             "SYSTEM")
            ->check(CLI::IsMember(emit_names()).description(""));
        list("--observed", arguments_.observed,
             "Checks the model against real expiries: a log, or a count such as '3 losses in 90d'",
             "COUNT");
    }

    void add_results() {
        group_ = "Results";
        const auto file = [this](const char* name, std::string& to, const char* help) {
            text(name, to, help, "FILE");
        };
        grouped(command_.add_flag("-v,--verbose", arguments_.verbose,
                                  "Adds details, tables and the defaults of known systems"));
        file("--html", arguments_.html, "Writes a page with plots; - for stdout");
        text("--plots", arguments_.plots, "Writes the plots as SVG files into this folder", "DIR");
        file("--csv", arguments_.csv, "Writes all results as CSV; - for stdout");
        file("--json", arguments_.json, "Writes all results as JSON; - for stdout");
        grouped(cli::add_value(&command_, "--from", arguments_.from, "FILE",
                               "Loads earlier results of --json, and does not simulate"));
    }

    void remember_given() {
        command_.parse_complete_callback([&command = command_, &arguments = arguments_,
                                          sweep = sweep_, reading = reading_group_] {
            for (const CLI::Option* option : command.get_options()) {
                if (option->count() == 0) continue;
                // Skips options that all commands share, such as --no-config. CLI11 2.7 lists them.
                if (command.get_parent()->get_option_no_throw(option->get_name()) == option)
                    continue;
                arguments.given.push_back(option->get_name());
                if (option->get_group() == reading)
                    arguments.given_for_reading.push_back(option->get_name());
            }
            for (CLI::Option* other : sweep)
                if (command.count("--from") > 0 && other->count() > 0)
                    throw CLI::ExcludesError("--from", other->get_name());
        });
    }

    CLI::App& command_;
    LeaseArguments& arguments_;
    std::string group_;
    std::string reading_group_;
    std::vector<CLI::Option*> sweep_;  ///< the options that determine the results of a sweep
    bool of_the_sweep_ = true;
};

}  // namespace

void add_lease(cli::CommandLine& line) {
    auto& arguments =
        line.add("lease", "Compares leases, or recommends one from your logs", sweep_leases);
    cli::Command& added = line.last();
    CLI::App* command = added.options;
    added.own_keys = {"seeds"};  // each lease gets that many
    added.origins = {{"--set", &arguments.sets_from}};
    added.prepare = [&line, &arguments] {
        arguments.reproduce_without_config = line.repeats_need_no_config(&arguments.sets);
    };
    added.completions = {
        .scenarios = true,
        .files = "!*.toml",
        .file_options = {"--pauses", "--rtt", "--disk", "--outages", "--partitions", "--observed"}};
    LeaseOptions(*command, arguments).add();
    std::vector<std::string_view> presets;
    for (const Preset& known : lease::presets()) presets.push_back(known.name);
    command->footer(
        "With a scenario: runs it for each lease (default 2s..60s), with the same faults.\n"
        "If the faults have a frequency, prices a month of the fleet, and chooses a\n"
        "lease. Then --want, --loss-cost and --seed apply, too.\n"
        "With logs: simulates months of each setting, with the same pauses and outages.\n"
        "Recommends the setting that wastes the least time on expired leases and on\n"
        "waits after crashes and deploys. The setting must meet each --want.\n"
        "Without --lease, it searches for the best lease, deadline and renewal interval.\n"
        "\n"
        "Your logs may miss the worst pause. The column `unseen` estimates how many\n"
        "leases would expire in longer pauses and outages. The advice includes them;\n"
        "--without-allowance leaves them out.\n"
        "\n"
        "If a file does not state its column, its unit or the period that it covers,\n"
        "add them after its name: --pauses 'stops.csv column pause unit ms in 7d'.\n\n" +
        text::wrapped("--preset: " + joined(presets), 0, 80) + "\n--emit: " + joined(emit_names()) +
        "\n"
        "Exit codes: 0 done, 1 a run of the scenario failed, 2 bad input, 3 no setting\n"
        "meets the targets, a value cannot be read, or --observed contradicts the model.\n"
        "\n"
        "Examples:\n"
        "  lockstep lease examples/lease/fleet.toml --lease 10s,15s,20s,30s\n"
        "  lockstep lease four-faults --lease 10s,30s --vary lease.margin=50ms,2s\n"
        "  lockstep lease four-faults --lease 2s..60s --html leases.html\n"
        "  lockstep lease --pauses '1/day x 14s'\n"
        "  lockstep lease --pauses gc.log --outages '2/month x 5s..90s' --html lease.html\n"
        "  lockstep lease --pauses gc.log --preset kubernetes --now 15s/10s/2s\n"
        "  lockstep lease --renew never --job 2m..10m --pauses '1/day x 14s'\n"
        "  lockstep lease --pauses gc.log --want 'crash takeover p99 < 20s'");
}

void give_advice_with(cli::CommandLine& line, ExitCode (*advise)(const LeaseArguments&)) {
    const auto asks_advice = [](const LeaseArguments& given) { return !is_about_scenario(given); };
    line.take_over<LeaseArguments>("lease", asks_advice, advise);
}

}  // namespace lockstep::lease::command
