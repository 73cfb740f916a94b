#pragma once

#include "tools/cli/command_line.hpp"
#include "tools/cli/option_checks.hpp"

#include <vector>

namespace lockstep::lease::command {

/// Adds the options that `data` and `lease` share.
template <class Arguments>
std::vector<CLI::Option*> add_reading_options(CLI::App* command, Arguments& arguments) {
    return {cli::add_value(command, "--format", arguments.format, "NAME",
                           "Format of the logs (default: detected)"),
            cli::add_value(command, "--column", arguments.column, "NAME",
                           "Table column to read: its name, its number, or all"),
            cli::add_value(command, "--unit", arguments.unit, "UNIT",
                           "Unit of bare numbers: ns, us, ms, s, m or h")
                ->check(CLI::IsMember({"ns", "us", "ms", "s", "m", "h"}).description("")),
            cli::add_value(command, "--decimal", arguments.decimal, "MARK",
                           "Decimal mark in tables: point or comma")
                ->check(CLI::IsMember({"point", "comma"}).description("")),
            cli::add_value(command, "--dates", arguments.dates, "ORDER",
                           "How to read dates such as 01/02/2026: dmy or mdy")
                ->check(CLI::IsMember({"dmy", "mdy"}).description("")),
            cli::add_value(command, "--where", arguments.where, "COLUMN=VALUE",
                           "Selects table rows, such as Event=Down; `all` reads every row")
                ->allow_extra_args(false),
            cli::add_value(command, "--cumulative", arguments.cumulative, "ANSWER",
                           "Whether the values are running totals: yes or no")
                ->check(CLI::IsMember({"yes", "no"}).description("")),
            cli::add_value(command, "--pattern", arguments.pattern, "REGEX",
                           "Regular expression that extracts a duration from each line")};
}

}  // namespace lockstep::lease::command
