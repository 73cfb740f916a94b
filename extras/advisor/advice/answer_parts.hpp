#pragma once

#include "extras/advisor/advice/report.hpp"
#include "extras/advisor/advice/support.hpp"

#include <string>
#include <vector>

/// The parts that answer_lines() puts together, and the layout of the first screen.
namespace lockstep::advisor {

/// Formats the expected number of lease expiries, as in "21.7 expiries a month".
std::string monthly_losses_text(const Figures& figures);
/// "a lease of 15 s, a deadline of 14.9 s and a renewal every 5 s". Rounds computed times down.
std::string setting_words(const lease::Setting& setting);
/// Formats the mean takeover after a crash. If none was simulated, it is computed: "about 3600 s".
std::string takeover_text(const SettingResult& of);
/// "10 min", "25.8 h", "90 days"
std::string rough_span(Duration span);
/// Like setting_text(), with the lock delay if the settings of the sweep differ in it.
std::string setting_label(const lease::Setting& setting, const Sweep& sweep);

AnswerLine warning_line(std::string text, AnswerLine::Rank rank = AnswerLine::Rank::Caveat);

/// Says what to set, what that survives, and how long a takeover takes. Of the prices, only
/// Prices::loss_cost_stated matters.
std::vector<AnswerLine> head_lines(const SettingResult& of, const Sweep& sweep,
                                   const Conclusions& conclusions);

/// Says what the setting survives, and all that an answer would warn of if it recommended it.
std::string caveats_text(const SettingResult& of, const Sweep& sweep,
                         const Conclusions& conclusions);

/// The answer for a log that may be one incident: what to use until more is known.
std::vector<AnswerLine> incident_lines(const Input& input, const Sweep& sweep);
/// Says why the inputs do not fully support the advice.
std::vector<AnswerLine> support_lines(const Support& support, const Sweep& sweep);
/// Says what keeps the lease from being shorter, or the deploys from being quicker.
std::vector<AnswerLine> remedy_lines(const SettingResult& recommended, const Sweep& sweep,
                                     const Conclusions& conclusions);

/// False for one setting without targets, which the answer only describes.
bool makes_choice(const Sweep& sweep, const Conclusions& conclusions);
/// Names a lease outside the user's list, if one is clearly better.
std::vector<AnswerLine> unlisted_lines(const Sweep& sweep, const Conclusions& conclusions);
/// Returns a table of the user's list or range, or of the recommended setting and two others.
/// Today's setting is among them.
std::vector<AnswerLine> comparison_lines(const SettingResult* recommended, const Sweep& sweep,
                                         const Conclusions& conclusions);
/// The answer without pauses and outages: a table of the figures that need none, and no advice.
std::vector<AnswerLine> lines_without_inputs(const Sweep& sweep);
/// For --verbose: the costs of a lost lease at which another setting wins.
std::vector<AnswerLine> weighing_lines(const SettingResult& recommended, const Sweep& sweep,
                                       const Conclusions& conclusions);
/// Says how much time the setting loses in a month, and by what.
std::string lost_time_text(const Candidate& one, const Prices& prices);
/// Says what was assumed, what was read, and what was not read. `priced`: costs chose a setting.
std::vector<AnswerLine> basis_lines(const Sweep& sweep, const Conclusions& conclusions,
                                    bool priced);
/// Warns of events that the inputs or the simulated time may lack.
std::vector<AnswerLine> doubt_lines(const Sweep& sweep, const std::vector<lease::Want>& wants);

/// Prints all lines. A `width` of 0 does not wrap them.
std::string lines_text(const std::vector<AnswerLine>& lines, const text::Paint& paint,
                       std::size_t width);

inline constexpr std::size_t screen_columns = 100;
inline constexpr std::size_t screen_rows = 24;
/// Prints the most important lines that fit into `rows`, and says what --verbose adds.
std::string screen_text(std::vector<AnswerLine> lines, const text::Printing& how,
                        std::size_t rows = screen_rows);

}  // namespace lockstep::advisor
