#pragma once

#include <CLI/CLI.hpp>

#include <string>

namespace lockstep::cli {

/// Puts the examples of a command's footer first, and then the options that these examples use.
/// All other options and the rest of the footer follow.
class HelpLayout final : public CLI::Formatter {
public:
    std::string make_help(const CLI::App* app, std::string name,
                          CLI::AppFormatMode mode) const override;
};

}  // namespace lockstep::cli
