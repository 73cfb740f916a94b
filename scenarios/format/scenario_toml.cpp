#include "scenarios/format/scenario_toml.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "core/base/strings.hpp"
#include "scenarios/format/fault_aliases.hpp"
#include "scenarios/format/fault_file.hpp"
#include "scenarios/format/frequency.hpp"
#include "scenarios/format/migrations.hpp"
#include "scenarios/format/repro_layout.hpp"
#include "scenarios/format/scenario_text.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "scenarios/format/toml_hints.hpp"
#include "scenarios/plan/run_length.hpp"
#include "support/input/document.hpp"

// clang-format off
#include <exception>  // toml11 3.7 needs this header, but does not include it
#include <toml.hpp>
// clang-format on

#include <algorithm>
#include <filesystem>
#include <limits>
#include <map>
#include <sstream>
#include <utility>

namespace lockstep::scenario {
namespace {

// The differences between toml11 3 and 4. Both get ordered tables, because the order of a hash
// table can change.
#if TOML11_VERSION_MAJOR >= 4
struct OrderedTables : toml::type_config {
    using comment_type = toml::discard_comments;
    template <class Key, class T>
    using table_type = std::map<Key, T>;

    /// Accepts a number that is too large for TOML, as version 3 does. Seeds have 64 bits.
    static toml::result<integer_type, toml::error_info> parse_int(
        const std::string& text, const toml::source_location& place, std::uint8_t base) {
        auto number = toml::type_config::parse_int(text, place, base);
        if (number.is_ok() || base != 10) return number;
        return toml::ok(std::numeric_limits<integer_type>::max());
    }
};
using Value = toml::basic_value<OrderedTables>;

Value parse_toml(std::istream& text, const std::string& file) {
    return toml::parse<OrderedTables>(text, file, toml::spec::v(1, 0, 0));
}
int line_of(const Value& value) {
    return static_cast<int>(value.location().first_line_number());
}
int line_of(const toml::exception& error) {
    const auto* syntax = dynamic_cast<const toml::syntax_error*>(&error);
    if (syntax == nullptr || syntax->errors().empty()) return 0;
    const auto& places = syntax->errors().front().locations();
    return places.empty() ? 0 : static_cast<int>(places.front().first.first_line_number());
}
std::string source_of(const Value& value) {
    if (value.as_integer() != std::numeric_limits<Value::integer_type>::max()) return "";
    const auto place = value.location();
    const std::string& line = place.first_line();
    return line.substr(std::min(place.first_column_offset() - 1, line.size()), place.length());
}
#else
using Value = toml::basic_value<toml::discard_comments, std::map>;

Value parse_toml(std::istream& text, const std::string& file) {
    return toml::parse<toml::discard_comments, std::map>(text, file);
}
int line_of(const Value& value) {
    return static_cast<int>(value.location().line());
}
int line_of(const toml::exception& error) {
    return static_cast<int>(error.location().line());
}
std::string source_of(const Value& value) {
    const auto place = value.location();
    const std::string& line = place.line_str();
    return line.substr(std::min<std::size_t>(place.column() - 1, line.size()), place.region());
}
#endif

/// One key of the file. The key includes its tables, such as `fault[2].when.point`.
using Entry = Setting;

/// Returns a whole number as it is written in the file. If the number is too large, the parser
/// itself returns the largest possible number instead.
std::string number_text(const Value& value) {
    std::string text = source_of(value);
    std::erase(text, '_');
    if (text.starts_with('+')) text.erase(0, 1);
    const std::string_view digits = std::string_view(text).substr(text.starts_with('-') ? 1 : 0);
    const bool plain = !digits.empty() && digits.find_first_not_of("0123456789") == digits.npos;
    return plain ? text : fmt::format("{}", value.as_integer());
}

bool is_list_of_tables(std::string_view key) {
    return key == "fault" || key == "operation" || key == "expect";
}

/// Turns a document into a flat list of keys with their values and lines.
class Flattener {
public:
    void table(const Value::table_type& table, const std::string& prefix) {
        for (const auto& [key, value] : table)
            item(value, prefix.empty() ? key : prefix + "." + key);
    }
    std::vector<Entry> entries;
    std::map<std::string, std::size_t> lists;  ///< lengths of arrays of tables
    std::map<std::string, int> lines;
    std::optional<Error> error;

private:
    void item(const Value& value, const std::string& key) {
        lines[key] = line_of(value);
        if (value.is_table() && !is_list_of_tables(key)) return table(value.as_table(), key);
        if (!value.is_array()) return leaf(value, key);
        const auto& array = value.as_array();
        const auto is_text = [](const Value& v) { return v.is_string(); };
        const auto is_table = [](const Value& v) { return v.is_table(); };
        if (is_list_of_tables(key)) {
            if (!std::ranges::all_of(array, is_table)) return refuse(key, "an array of tables");
            lists[key] = array.size();
            for (std::size_t i = 0; i < array.size(); ++i)
                item(array[i], fmt::format("{}[{}]", key, i + 1));
            return;
        }
        if (!array.empty() && std::ranges::all_of(array, is_table)) {
            if (!error)
                error = Error{
                    fmt::format("[[{}]]: unknown name for a list of tables; expected [[fault]], "
                                "[[operation]] or [[expect]]",
                                key),
                    {},
                    lines[key]};
            return;
        }
        if (!std::ranges::all_of(array, is_text)) return refuse(key, "an array of strings");
        std::vector<std::string> words;
        for (const Value& word : array) words.push_back(toml::get<std::string>(word));
        const auto list =
            std::ranges::find_if(words, [](const std::string& word) { return word.contains(','); });
        if (key.starts_with("draw.") && list != words.end() && !error)
            error = Error{fmt::format("{}: found \"{}\"; expected a single value, because a list "
                                      "cannot be drawn",
                                      key, *list),
                          {},
                          lines[key]};
        add(key, Shape::List, joined(words, ","));
        entries.back().words = std::move(words);
    }
    void leaf(const Value& value, const std::string& key) {
        if (is_list_of_tables(key)) return refuse(key, fmt::format("[[{}]] tables", key));
        if (value.is_string()) return add(key, Shape::Text, toml::get<std::string>(value));
        if (value.is_boolean())
            return add(key, Shape::Boolean, value.as_boolean() ? "true" : "false");
        if (value.is_integer()) return add(key, Shape::Number, number_text(value));
        std::ostringstream text;
        text << value;
        add(key, value.is_floating() ? Shape::Number : Shape::Text, text.str());
    }
    void add(const std::string& key, Shape shape, std::string text) {
        entries.push_back({{key, shape, std::move(text)}, lines[key]});
    }
    void refuse(const std::string& key, std::string_view allowed) {
        if (!error)
            error =
                Error{fmt::format("{}: found a value of another type; expected {}", key, allowed),
                      {},
                      lines[key]};
    }
};

/// Returns the line of the key. If the file lacks the key, returns the line of its table.
int line_for(const std::map<std::string, int>& lines, std::string key) {
    while (true) {
        const auto line = lines.find(key);
        if (line != lines.end()) return line->second;
        const std::size_t dot = key.rfind('.');
        if (dot == std::string::npos) return 0;
        key.resize(dot);
    }
}

/// Returns the comment at the top of the file.
std::string story_of(std::string_view text) {
    std::string story;
    while (text.starts_with('#')) {
        const std::size_t end = std::min(text.find('\n'), text.size());
        std::string_view line = text.substr(1, end - 1);
        if (line.starts_with(' ')) line.remove_prefix(1);
        if (line.ends_with('\r')) line.remove_suffix(1);
        if (!story.empty()) story += '\n';
        story += line;
        text.remove_prefix(std::min(end + 1, text.size()));
    }
    // Drop empty lines at the end.
    while (story.ends_with('\n')) story.pop_back();
    return story;
}

/// Returns the parser's message without the parser's name and its picture of the line.
std::string syntax_message(const toml::exception& error) {
    std::string text = error.what();
    text = text.substr(0, text.find('\n'));
    for (const std::string_view prefix : {"[error] ", "toml::"})
        if (text.starts_with(prefix)) text.erase(0, prefix.size());
    const std::size_t colon = text.find(": ");
    if (colon != std::string::npos && text.find(' ') > colon) text.erase(0, colon + 2);
    return "invalid TOML: " + text;
}

/// Names the typing mistake where possible, because the parser only says "bad format".
Error syntax_error_in(std::string_view text, const std::string& file,
                      const toml::exception& error) {
    std::istringstream lines{std::string(text)};
    std::string line;
    for (int number = line_of(error); number > 0; --number) std::getline(lines, line);
    const std::string message = syntax_message(error);
    const auto hint = typing_mistake(line);
    const bool twice = message.contains("already");
    return {hint && !twice ? "invalid TOML: " + *hint : message, file, line_of(error)};
}

Result<Value> parse_document(std::string_view text, const std::string& file) {
    std::istringstream stream{std::string(text)};
    try {
        return parse_toml(stream, file);
    } catch (const toml::exception& error) {
        return syntax_error_in(text, file, error);
    } catch (const std::exception& error) {
        return Error{fmt::format("invalid TOML: {}", error.what()), file};
    }
}

/// Returns an error if a fault, an expectation or [repro] lacks a key that it needs.
Result<void> refuse_incomplete(const Scenario& scenario, const Flattener& file) {
    const auto require = [&](const std::string& table, const char* key,
                             const char* allowed) -> Result<void> {
        if (file.lines.contains(table + "." + key)) return {};
        return Error{fmt::format("{}: \"{}\" is missing; expected {}", table, key, allowed),
                     {},
                     line_for(file.lines, table)};
    };
    for (std::size_t i = 1; i <= scenario.faults.size(); ++i) {
        const std::string table = fmt::format("fault[{}]", i);
        if (auto found = require(table, "kind", "a kind of fault"); !found) return found;
        const bool is_failover = std::ranges::any_of(file.entries, [&](const Entry& entry) {
            return entry.field.value == failover.name && entry.field.key == table + ".kind";
        });
        if (auto found = require(table, "aim", "a process, a role or a group");
            !found && !is_failover)
            return found;
        if (const std::string aim = sim::to_string(scenario.faults[i - 1].aim);
            is_failover && aim != "leader")
            return Error{fmt::format("{}.aim: found \"{}\", but a failover hits the leader; leave "
                                     "the aim out, or use kind = \"crash-kill\"",
                                     table, aim),
                         {},
                         line_for(file.lines, table + ".aim")};
        const auto waits = [&](const char* key) {
            return file.lines.contains(table + ".when." + key) ? 1 : 0;
        };
        if (scenario.faults[i - 1].aim.by == sim::Aim::By::Trigger &&
            !file.lines.contains(table + ".when"))
            return Error{
                fmt::format("{}.aim: found \"trigger\", but the fault has no \"when\"; add "
                            "\"when\", or aim at a process or a role",
                            table),
                {},
                line_for(file.lines, table + ".aim")};
        for (const auto& key : needed_fault_keys(scenario.faults[i - 1].kind))
            if (auto found = require(table, key.name, key.what); !found && !is_failover)
                return found;
        if (file.lines.contains(table + ".when") &&
            waits("event") + waits("point") + waits("message") + waits("disk") != 1)
            return Error{table + ".when: expected exactly one of event, point, message and disk",
                         {},
                         line_for(file.lines, table + ".when")};
    }
    for (std::size_t i = 1; i <= scenario.operations.size(); ++i) {
        const std::string table = fmt::format("operation[{}]", i);
        if (auto found = require(table, "kind", "add, remove, replace or transfer"); !found)
            return found;
        if (scenario.operations[i - 1].kind == OperationKind::Add) continue;
        if (auto found = require(table, "aim", "a server, leader or follower"); !found)
            return found;
    }
    for (std::size_t i = 1; i <= scenario.expect.size(); ++i) {
        const std::string table = fmt::format("expect[{}]", i);
        if (!scenario.expect[i - 1].held.empty()) continue;
        if (auto found =
                require(table, "violated", R"(a property's id as "violated" or as "held")");
            !found)
            return found;
    }
    if (!file.lines.contains("repro")) return {};
    for (const auto& [key, what] :
         {std::pair{"seed", "a number"},
          {"plan_epoch", "a number"},
          {"fingerprint", "the fingerprint of a failure"},
          {"digest", "sixteen hex digits"},
          {"content", "sixteen hex digits"},
          {"build", "sixteen hex digits, or \"\""},
          {"version", "the version of the program that wrote this table"}})
        if (auto found = require("repro", key, what); !found) return found;
    return {};
}

/// True if the entry is the kind of a fault. `fill` sets the kinds first, because the kind of a
/// fault decides which other keys the fault may have.
bool is_kind(const Entry& entry) {
    return entry.field.key.starts_with("fault[") && entry.field.key.ends_with("].kind");
}

/// Gives the keys of [defaults] their usual names. Drops those that the file also sets elsewhere.
void use_defaults(Flattener& file) {
    const std::string prefix = std::string(defaults_table) + ".";
    std::erase_if(file.entries, [&](const Entry& entry) {
        return entry.field.key.starts_with(prefix) &&
               file.lines.contains(entry.field.key.substr(prefix.size()));
    });
    for (Entry& entry : file.entries) {
        if (!entry.field.key.starts_with(prefix)) continue;
        entry.field.key.erase(0, prefix.size());
        file.lines[entry.field.key] = entry.line;
    }
}

/// Checks the table [lockstepd], and drops it. scenarios/format/variants.hpp reads it.
Result<void> drop_variant(Flattener& file) {
    const auto of_variant = [](const Entry& entry) {
        return entry.field.key.starts_with("lockstepd.");
    };
    for (const Entry& entry : file.entries) {
        const auto& [key, shape, value] = entry.field;
        if (!of_variant(entry) || (key == "lockstepd.set" && shape == Shape::List) ||
            (key == "lockstepd.cannot" && shape == Shape::Text && !value.empty()))
            continue;
        return Error{
            key + R"(: expected set = ["KEY=VALUE", ...] or cannot = "REASON")", {}, entry.line};
    }
    std::erase_if(file.entries, of_variant);
    return {};
}

Result<void> fill(Scenario& scenario, Flattener& file, const std::vector<std::string>& sets = {}) {
    if (auto done = drop_variant(file); !done) return done;
    // tools/repro/command/claim.hpp reads this table.
    std::erase_if(file.entries,
                  [](const Entry& entry) { return entry.field.key.starts_with("claim."); });
    use_defaults(file);
    scenario.warnings = migrate_keys(file.entries);
    const auto in_order = [](const Entry& a, const Entry& b) {
        if (is_kind(a) != is_kind(b)) return is_kind(a);
        return a.line != b.line ? a.line < b.line : a.field.key < b.field.key;
    };
    std::sort(file.entries.begin(), file.entries.end(), in_order);
    if (file.lists["fault"] > limits::faults && !file.lines.contains("repro"))
        return Error{fmt::format("fault: found {}; expected at most {}", file.lists["fault"],
                                 limits::faults),
                     {},
                     line_for(file.lines, "fault")};
    scenario.faults.resize(file.lists["fault"]);
    scenario.expect.resize(file.lists["expect"]);
    scenario.operations.resize(file.lists["operation"]);
    if (file.lines.contains("swarm")) scenario.swarm.emplace();
    for (const Entry& entry : file.entries) {
        const auto& [key, shape, value] = entry.field;
        auto error = set_value(scenario, key, value, shape);
        for (const std::string& set : sets)
            if (error && set.starts_with(key + "=")) {
                // Other keys may depend on this one. apply_sets() reports a wrong value.
                (void)set_value(scenario, key, set.substr(key.size() + 1));
                error.reset();
            }
        if (error) return Error{fmt::format("{}: {}", key, *error), {}, entry.line};
    }
    if (auto checked = refuse_incomplete(scenario, file); !checked) return checked;
    for (std::size_t i = 0; i < scenario.faults.size(); ++i) {
        const std::string prefix = fmt::format("fault[{}].", i + 1);
        for (const Entry& entry : file.entries) {
            if (!entry.field.key.starts_with(prefix)) continue;
            const auto error =
                stray_fault_key(scenario.faults[i], entry.field.key.substr(prefix.size()));
            if (error) return Error{fmt::format("{}: {}", entry.field.key, *error), {}, entry.line};
        }
    }
    return {};
}

Result<std::string> read_text(const std::string& path, std::string_view what) {
    std::error_code code;
    const auto status = std::filesystem::status(path, code);
    if (status.type() == std::filesystem::file_type::not_found)
        return Error{fmt::format("no such file; expected {} in TOML", what), path};
    if (std::filesystem::is_directory(status))
        return Error{fmt::format("found a directory; expected {} in TOML", what), path};
    if (std::filesystem::exists(status) && !std::filesystem::is_regular_file(status))
        return Error{fmt::format("not a regular file; expected {} in TOML", what), path};
    return input::read_document(path, largest_file);
}

Result<Flattener> flattened(std::string_view text, const std::string& file) {
    const auto in_file = [&file](Error error) {
        error.file = file;
        return error;
    };
    if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
    if (const auto checked = refuse_text(text); !checked) return in_file(checked.error());
    Result<Value> document = parse_document(text, file);
    if (!document) return document.error();
    Flattener flat;
    flat.table(document.value().as_table(), "");
    if (flat.error) return in_file(*flat.error);
    return flat;
}

/// Builds a scenario from the keys of a file. Validates each key alone, but not their combination.
Result<Scenario> scenario_of(Flattener& file, const Surroundings& around) {
    Scenario scenario;
    scenario.service = around.service;
    if (const auto done = fill(scenario, file, around.sets); !done) return done.error();
    if (!file.lines.contains("run.faults_for")) make_room(scenario);
    return scenario;
}

Checked check_in_surroundings(const Scenario& scenario, const Surroundings& around) {
    auto checked = check(scenario);
    return !checked || around.check_service == nullptr ? checked : around.check_service(scenario);
}

/// A validation error can name a key that the file does not set, if another entry conflicts with
/// that key's default value. This function finds that entry. Returns the first entry whose removal
/// changes the error, or null if there is none.
const Entry* cause_of(const Objection& objection, const Flattener& file,
                      const Surroundings& around) {
    if (file.lines.contains(objection.key)) return nullptr;
    const auto is_named = [&](const Entry& entry) {
        return entry.field.key.contains('.') && objection.message.contains(entry.field.key);
    };
    if (std::ranges::any_of(file.entries, is_named)) return nullptr;
    for (std::size_t i = 0; i < file.entries.size(); ++i) {
        if (file.entries[i].field.key.contains('[')) continue;
        Flattener fewer = file;
        fewer.entries.erase(fewer.entries.begin() + static_cast<std::ptrdiff_t>(i));
        const auto scenario = scenario_of(fewer, around);
        if (!scenario) continue;
        const auto other = check_in_surroundings(scenario.value(), around);
        if (other || other.error().key != objection.key ||
            other.error().message != objection.message)
            return &file.entries[i];
    }
    return nullptr;
}

bool is_about_programs(const Flattener& file) {
    return file.lines.contains("episode") || file.lines.contains("live.format");
}

}  // namespace

bool is_repro_of_programs(const std::string& path) {
    const auto text = read_text(path, "a repro");
    if (!text) return false;
    const auto flat = flattened(text.value(), path);
    return flat && is_about_programs(flat.value());
}

Result<FaultFile> load_fault_file(const std::string& path) {
    const auto text = read_text(path, "a repro");
    if (!text) return text.error();
    auto read = flattened(text.value(), path);
    if (!read) return read.error();
    Flattener& flat = read.value();
    FaultFile file;
    const auto is_other = [](const std::string& key) { return !key.starts_with("fault["); };
    for (const Entry& entry : flat.entries)
        if (is_other(entry.field.key)) file.others.push_back(entry);
    std::ranges::stable_sort(file.others, {}, &Setting::line);
    file.lines = flat.lines;
    for (const char* list : {"operation", "expect"})
        if (flat.lists.contains(list))
            return Error{fmt::format("[[{}]] has no effect here; remove it", list), path,
                         flat.lines[list]};
    std::erase_if(flat.entries, [&](const Entry& entry) { return is_other(entry.field.key); });
    std::erase_if(flat.lines, [&](const auto& line) { return is_other(line.first); });
    Scenario holder;
    if (const auto done = fill(holder, flat); !done)
        return Error{done.error().message, path, done.error().line};
    if (has_frequencies(holder))
        return Error{"\"frequency\" has no effect here; give each fault a time with \"at\"", path};
    file.faults = std::move(holder.faults);
    return file;
}

int FaultFile::line_of(const std::string& key) const {
    return line_for(lines, key);
}

Result<Scenario> parse_scenario(std::string_view text, const std::string& file,
                                const Surroundings& around) {
    const auto in_file = [&file](Error error) {
        error.file = file;
        return error;
    };
    if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
    auto read = flattened(text, file);
    if (!read) return read.error();
    Flattener& flat = read.value();
    if (is_about_programs(flat))
        return Error{
            "found a repro of real programs, from `lockstep live`; expected a scenario. It runs "
            "commands, so only `lockstep replay FILE` and `lockstep shrink FILE` take it",
            file};
    auto made = scenario_of(flat, around);
    if (!made) return in_file(made.error());
    Scenario& scenario = made.value();
    if (scenario.name.empty()) scenario.name = name_of_file(file);
    scenario.story = story_of(text);
    if (!around.sets.empty()) return made;
    const auto checked = check_in_surroundings(scenario, around);
    if (checked) return made;
    const Objection& objection = checked.error();
    if (const Entry* cause = cause_of(objection, flat, around))
        return Error{fmt::format("{}: {}. The file does not set this key, but {} depends on it",
                                 objection.key, objection.message, cause->field.key),
                     file, cause->line};
    std::string message = objection.message;
    for (const Entry& entry : flat.entries)
        if (entry.field.key == objection.key) message = as_written(message, entry.field.value);
    return Error{fmt::format("{}: {}", objection.key, message), file,
                 line_for(flat.lines, objection.key)};
}

Result<Scenario> load_scenario(const std::string& path, const Surroundings& around) {
    const auto text = read_text(path, "a scenario");
    if (!text) return text.error();
    if (text.value().find_first_not_of(" \t\n") == std::string::npos)
        return Error{
            "the file is empty; expected a scenario in TOML; `lockstep show calm` prints one to "
            "start from",
            path};
    return parse_scenario(text.value(), path, around);
}

Result<std::vector<Setting>> load_settings(const std::string& path) {
    const auto text = read_text(path, "a settings file");
    if (!text) return text.error();
    return parse_settings(text.value(), path);
}

Result<std::vector<Setting>> parse_settings(std::string_view text, const std::string& path) {
    auto read = flattened(text, path);
    if (!read) return read.error();
    Flattener& flat = read.value();
    std::sort(flat.entries.begin(), flat.entries.end(), [](const Entry& a, const Entry& b) {
        return a.line != b.line ? a.line < b.line : a.field.key < b.field.key;
    });
    return flat.entries;
}

std::string story_in(std::string_view text) {
    return story_of(text);
}

std::string name_of_file(const std::string& file) {
    std::string name;
    for (const char c : in_lower_case(std::filesystem::path(file).stem().string())) {
        const bool plain = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
        if (plain)
            name += c;
        else if (!name.empty() && name.back() != '-')
            name += '-';
    }
    while (name.ends_with('-')) name.pop_back();
    return name.empty() ? "scenario" : name;
}

std::string to_string(const Error& error) {
    std::string place = error.file;
    if (error.line > 0) place += fmt::format(":{}", error.line);
    return place.empty() ? error.message : place + ": " + error.message;
}

}  // namespace lockstep::scenario
