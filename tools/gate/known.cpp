#include "tools/gate/known.hpp"

#include "core/base/format.hpp"
#include "harness/services/mixed_variants.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "scenarios/world/upgrade_plan.hpp"
#include "support/input/document.hpp"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <map>
#include <sstream>
#include <string_view>
#include <utility>

namespace lockstep::gate {
namespace {

constexpr std::string_view expected_fingerprint =
    "expected a fingerprint, as in \"FENCE-2/lost-update\". Lockstep prints it with each failure";

std::string take_bases(KnownFailure& known, const scenario::Setting& setting) {
    const bool is_list = setting.field.shape == scenario::Shape::List;
    known.bases =
        is_list && !setting.words.empty() ? setting.words : std::vector{setting.field.value};
    for (const std::string& commit : known.bases)
        if (const auto expected = world::base_setting().objection(commit))
            return fmt::format("base: found '{}'; expected {}", commit, *expected);
    return "";
}

/// Stores the setting in `known`. Returns the reason if the setting is not valid, or "".
std::string take(KnownFailure& known, std::string_view key, const scenario::Setting& setting) {
    const std::string& value = setting.field.value;
    if (key == "base") return take_bases(known, setting);
    if (key == "scenarios") {
        known.scenarios =
            setting.field.shape == scenario::Shape::Text ? std::vector{value} : setting.words;
        if (!known.scenarios.empty() && !std::ranges::contains(known.scenarios, "")) return "";
        return fmt::format(R"(scenarios: found '{}'; expected names or files, as in ["legacy"])",
                           value);
    }
    if (key != "link" && key != "owner" && key != "expires")
        return fmt::format("found the key '{}'; expected link, owner, expires, scenarios or base",
                           key);
    if (setting.field.shape != scenario::Shape::Text || value.empty())
        return fmt::format("{}: found '{}'; expected a text or a date", key, value);
    if (key == "link") known.link = value;
    if (key == "owner") known.owner = value;
    if (key != "expires") return "";
    known.expires = parse_day(value);
    return known.expires > 0
               ? ""
               : fmt::format("expires: found '{}'; expected a date, as in 2026-12-31", value);
}

std::string lacking(const KnownFailure& known) {
    if (known.link.empty()) return "link";
    if (known.owner.empty()) return "owner";
    return known.expires == 0 ? "expires" : "";
}

/// A table without keys. The parsed settings do not mention it, so its name and line are read
/// separately.
struct Header {
    std::string name;
    int line = 0;
};
std::vector<Header> headers_in(const std::string& path) {
    std::vector<Header> all;
    const auto text = input::read_document(path);
    if (!text) return all;  // load_settings has reported the error
    std::istringstream in(text.value());
    int number = 0;
    for (std::string line; std::getline(in, line);) {
        ++number;
        const auto begin = line.find_first_not_of(" \t");
        if (begin == std::string::npos || line[begin] != '[') continue;
        std::string name = line.substr(begin + 1, line.find(']') - begin - 1);
        std::erase_if(name, [](char c) { return c == '"' || c == '\'' || c == ' '; });
        all.push_back({name, number});
    }
    return all;
}

Error no_fingerprint(const std::string& name, const std::string& path, int line) {
    const bool property = properties::property_of(name.substr(0, name.find('/'))).has_value();
    return Error{
        fmt::format("found \"{}\"{}; {}", name,
                    property ? "" : ", which does not begin with a property of this program",
                    expected_fingerprint),
        path, line};
}

}  // namespace

Day parse_day(std::string_view text) {
    const auto digits = [&](std::size_t at, std::size_t count) {
        int n = 0;
        for (const char c : text.substr(at, count)) {
            if (c < '0' || c > '9') return -1;
            n = n * 10 + (c - '0');
        }
        return n;
    };
    if (text.size() != 10 || text[4] != '-' || text[7] != '-') return 0;
    const int year = digits(0, 4);
    const int month = digits(5, 2);
    const int day = digits(8, 2);
    if (year < 1970 || month < 1 || day < 1) return 0;
    return (std::chrono::year(year) / month / day).ok() ? year * 10'000 + month * 100 + day : 0;
}

std::string day_text(Day day) {
    return fmt::format("{:04}-{:02}-{:02}", day / 10'000, day / 100 % 100, day % 100);
}

Result<std::vector<KnownFailure>> load_known(const std::string& path) {
    const auto settings = scenario::load_settings(path);
    if (!settings) return settings.error();
    std::vector<KnownFailure> all;
    // Each table is an entry of its own, even if two releases' names stand for one fingerprint.
    std::map<std::string, std::size_t> places;
    const auto entry_for = [&](const std::string& name, const repro::Fingerprint& fingerprint,
                               int line) -> KnownFailure& {
        const auto [place, is_new] = places.emplace(name, all.size());
        if (is_new)
            all.push_back(
                {fingerprint, "", "", 0, line, {}, {}, std::filesystem::path(path).parent_path()});
        return all[place->second];
    };
    for (const scenario::Setting& setting : settings.value()) {
        const auto refuse = [&](const std::string& why) { return Error{why, path, setting.line}; };
        const std::string& key = setting.field.key;
        const auto dot = key.rfind('.');
        if (dot == std::string::npos)
            return refuse(
                fmt::format("found the key '{}' outside of a table. For the name of the table, {}",
                            key, expected_fingerprint));
        const std::string name = key.substr(0, dot);
        const auto fingerprint = repro::parse_fingerprint(name);
        if (!fingerprint) return no_fingerprint(name, path, setting.line);
        KnownFailure& known = entry_for(name, *fingerprint, setting.line);
        const std::string why = take(known, key.substr(dot + 1), setting);
        if (!why.empty()) return refuse(fmt::format("{}: {}", name, why));
    }
    for (const Header& header : headers_in(path)) {
        const auto fingerprint = repro::parse_fingerprint(header.name);
        if (!fingerprint) return no_fingerprint(header.name, path, header.line);
        entry_for(header.name, *fingerprint, header.line);
    }
    for (const KnownFailure& known : all)
        if (const std::string lacks = lacking(known); !lacks.empty())
            return Error{fmt::format("{}: '{}' is missing; expected link, owner and expires",
                                     repro::to_string(known.fingerprint), lacks),
                         path, known.line};
    return all;
}

std::vector<KnownFailure> known_of_base(std::vector<KnownFailure> known, std::string_view commit) {
    const auto is_it = [commit](std::string_view base) {
        return commit.starts_with(base) || base.starts_with(commit);
    };
    std::erase_if(known, [&](const KnownFailure& one) {
        return commit.empty() ? !one.bases.empty() : std::ranges::none_of(one.bases, is_it);
    });
    return known;
}

std::vector<KnownFailure> known_in(std::vector<KnownFailure> known, const std::string& name,
                                   const std::string& path) {
    namespace fs = std::filesystem;
    std::erase_if(known, [&](const KnownFailure& one) {
        const auto is_it = [&](const std::string& word) {
            std::error_code missing;
            return word == name || word == harness::source_of_mixed(name) || word == path ||
                   fs::equivalent(fs::path(one.folder) / word, path, missing);
        };
        return !one.scenarios.empty() && std::ranges::none_of(one.scenarios, is_it);
    });
    return known;
}

std::vector<repro::Fingerprint> needing_entries(const std::vector<repro::Fingerprint>& of_run) {
    std::vector<repro::Fingerprint> all;
    for (const repro::Fingerprint& why : of_run) {
        const auto is_same_outage = [&](const repro::Fingerprint& earlier) {
            return why.property == properties::PropertyId::Avail1 &&
                   earlier.property == why.property && earlier.cause == why.cause;
        };
        if (std::ranges::none_of(all, is_same_outage)) all.push_back(why);
    }
    return all;
}

const KnownFailure* find_known(const std::vector<KnownFailure>& known,
                               const repro::Fingerprint& fingerprint) {
    // An entry with a cause wins over one without. Of equal entries, the later date wins.
    const auto rank = [](const KnownFailure& one) {
        return std::pair(one.fingerprint.cause.has_value(), one.expires);
    };
    const KnownFailure* best = nullptr;
    for (const KnownFailure& one : known)
        if (repro::covers(one.fingerprint, fingerprint) &&
            (best == nullptr || rank(one) > rank(*best)))
            best = &one;
    return best;
}

}  // namespace lockstep::gate
