#pragma once

#include "extras/advisor/model/sweep.hpp"

#include <cstdint>
#include <string>
#include <vector>

/// Reports what the readers of the user's files left out or assumed.
namespace lockstep::advisor {

/// Copies the skipped lines and the notes of the series.
void add_account(Input& input, const logs::Series& series);

struct AccountLine {
    std::string source;  ///< Input::name
    std::string kind;    ///< "unreadable", "skipped" or "note"
    std::string text;
    Input::Kind of = Input::Kind::LostLeases;
};
std::vector<AccountLine> account_lines(const Sweep& sweep);

/// Counts the lines that look like measurements, but cannot be read.
std::uint64_t unreadable_lines(const Sweep& sweep);
/// True if no setting may be recommended, because an unreadable line may hide the longest pause.
bool withholds_advice(const Sweep& sweep);
/// Says what the unreadable lines mean for the answer. Empty if there are none.
std::string unreadable_text(const Sweep& sweep);

}  // namespace lockstep::advisor
