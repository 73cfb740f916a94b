#pragma once

#include "core/base/result.hpp"
#include "extras/advisor/advice/wants.hpp"
#include "extras/advisor/model/sweep.hpp"
#include "support/text/text.hpp"
#include "tools/lease/settings/amounts.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Reports the results of a sweep as text and as files.
namespace lockstep::advisor {

/// Everything that reports say about a sweep, besides its figures.
struct Conclusions {
    std::vector<lease::Want> wants;
    Answer answer;
    std::optional<Observed> observed;  ///< losses that the team counted with Sweep::now
    std::optional<Checked> checked;
    std::string emitted;  ///< the answer as settings of another system, if requested
    std::string command;  ///< reproduces the whole sweep
    std::string asked;    ///< options for the answer, such as " --want 'losses < 1/month'"
    /// If no setting meets the user's targets, this lists changes that would help, such as
    /// "--lock-delay 0s", with their risks.
    std::vector<std::string> levers = {};
};

/// Formats a duration with three digits: "64.4 s", "8.7 ms". Infinity becomes "?".
std::string seconds_text(double seconds);
/// Formats a figure that is a duration. Returns "unknown" if the event never happened.
std::string seconds_text(const Figure& figure);
/// True if the event that this figure measures happened at least once. For figures that are
/// durations.
bool happened(const Figure& figure);
/// "stop", "outage", "partition", "failover", "slow answer", "disk stall"
std::string_view to_string(Harm::Kind kind);
/// Formats a setting: "40/39.9/13.3 s" is lease, deadline, renewal.
std::string setting_text(const lease::Setting& setting);
/// True if the world of the sweep contains anything that can cost a lease. If not, no setting is
/// recommended.
bool says_something(const Sweep& sweep);
/// Formats the data interval: "1.37-5.69", or "over 1.37" if it has no upper bound. Returns
/// "assumed" if nothing was measured.
std::string data_text(const Sweep& sweep, const Figure& figure);
/// A line of the answer.
struct AnswerLine {
    enum class Kind {
        Checked,   ///< whether the model agrees with the observed losses
        Headline,  ///< the recommendation, or why there is none
        Plain,
        Want,       ///< whether the setting in the headline meets a target
        Item,       ///< an item of a list
        Harm,       ///< the title or an item of the list of what cost leases
        Unlisted,   ///< a better lease outside the user's list
        BreakEven,  ///< the costs of a lost lease at which the recommendation changes
        Prices,     ///< the assumed cost of a loss, and the rates of crashes and deploys
        Basis,      ///< an input that was read or assumed
        Warning,
        Verbatim,  ///< a table, or text to paste; never wrapped, and may have several rows
        Doubt      ///< why the inputs do not support the advice, whatever the prices are
    } kind = Kind::Plain;
    std::string text;
    text::Tone tone = text::Tone::Plain;
    bool indented = false;
    /// If the answer does not fit on one screen, lines of the later ranks are left out first.
    enum class Rank {
        Essential,
        Caveat,   ///< weakens the verdict
        Default,  ///< a price or a rate that decides the choice, and that the user did not give
        Comparison,
        Warning,
        Basis,
        Spacing,
        Detail,
        Verbose
    } rank = Rank::Essential;
    std::string label = {};  ///< a word in the margin: "assumed", "read", "note"
    std::size_t extra_rows =
        0;  ///< of a long table: by so many rows, the answer may exceed the screen
};
/// Returns the answer: which setting to use, what it costs, how its alternatives compare, and what
/// all this rests on. If no setting meets all targets, it says how close the nearest one comes.
std::vector<AnswerLine> answer_lines(const Sweep& sweep, const Conclusions& conclusions);
std::string answer_text(const Sweep& sweep, const Conclusions& conclusions,
                        const text::Paint& paint = {}, std::size_t width = 0);
/// Returns the answer, and every figure with its intervals, as one JSON object.
std::string sweep_json(const Sweep& sweep, const Conclusions& conclusions);
/// Reads what sweep_json wrote, without the targets and the answer. `command` receives the command
/// that reproduces the sweep.
Result<Sweep> read_sweep(const std::string& name, std::string_view json, std::string& command);
/// Joins all shards of one plan. Fails if a shard is missing, was given twice, or belongs to
/// another plan.
Result<Sweep> merge(std::vector<Sweep> shards);
/// Returns one row for each setting, and one column for each figure and for each end of its
/// intervals. The settings of known systems and today's setting come last, with their names.
std::string sweep_csv(const Sweep& sweep);

}  // namespace lockstep::advisor
