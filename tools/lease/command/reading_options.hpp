#pragma once

#include "tools/cli/command_line.hpp"

#include <vector>

namespace lockstep::cli {

/// Adds the options that `data` and `lease` share.
template <class Arguments>
std::vector<CLI::Option*> add_reading_options(CLI::App& command, Arguments& arguments) {
    return {
        command.add_option("--format", arguments.format, "Format of the logs (default: detected)")
            ->type_name("NAME"),
        command
            .add_option("--column", arguments.column,
                        "Table column to read: its name, its number, or all")
            ->type_name("NAME"),
        command.add_option("--unit", arguments.unit, "Unit of bare numbers: ns, us, ms, s, m or h")
            ->type_name("UNIT")
            ->check(CLI::IsMember({"ns", "us", "ms", "s", "m", "h"}).description("")),
        command
            .add_option("--decimal", arguments.decimal, "Decimal mark in tables: point or comma")
            ->type_name("MARK")
            ->check(CLI::IsMember({"point", "comma"}).description("")),
        command
            .add_option("--dates", arguments.dates,
                        "How to read dates such as 01/02/2026: dmy or mdy")
            ->type_name("ORDER")
            ->check(CLI::IsMember({"dmy", "mdy"}).description("")),
        command
            .add_option("--where", arguments.where,
                        "Selects table rows, such as Event=Down; `all` reads every row")
            ->type_name("COLUMN=VALUE")
            ->allow_extra_args(false),
        command
            .add_option("--cumulative", arguments.cumulative,
                        "Whether the values are running totals: yes or no")
            ->type_name("ANSWER")
            ->check(CLI::IsMember({"yes", "no"}).description("")),
        command
            .add_option("--pattern", arguments.pattern,
                        "Regular expression that extracts a duration from each line")
            ->type_name("REGEX")};
}

}  // namespace lockstep::cli
