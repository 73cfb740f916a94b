#include "extras/real/episodes/repro_file.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "core/base/joined.hpp"
#include "core/base/overloaded.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "support/text/stray_bytes.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <span>
#include <sstream>
#include <string_view>
#include <utility>

namespace lockstep::real {
namespace {

using scenario::Field;
using scenario::Shape;
using Words = std::vector<std::string>;

constexpr std::string_view programs_table = "programs.";

/// Returns each key but those of faults and programs, in the order of the file.
Keys all_keys(ReproFile& file) {
    Keys all{{"live.format", &file.format}};
    for (Key key : file.options) {
        key.name = "live." + key.name;
        std::ranges::replace(key.name, '-', '_');
        if (!std::holds_alternative<Commands*>(key.value)) {
            all.push_back(key);
            continue;
        }
        // The last, empty one takes the next key of a file.
        Commands& commands = *std::get<Commands*>(key.value);
        if (commands.empty() || !commands.back().empty()) commands.emplace_back();
        for (std::size_t i = 0; i < commands.size(); ++i)
            all.push_back({fmt::format("{}_{}", key.name, key.first_number + i), &commands[i]});
    }
    Repro& repro = file.repro;
    all.push_back({"live.folder", &repro.folder});
    all.append_range(file.others);
    all.insert(all.end(), {{"repro.kind", &repro.kind},
                           {"repro.digest", &repro.digest},
                           {"repro.content", &file.content},
                           {"repro.other_files", &repro.programs.other_files},
                           {"repro.other_files_hash", &repro.programs.others_hash},
                           {"repro.environment", &repro.programs.environment},
                           {"repro.build", &repro.build},
                           {"repro.version", &repro.version}});
    return all;
}

/// Undoes what all_keys() has added.
void drop_empty_commands(const Keys& options) {
    for (const Key& key : options)
        if (const auto* const commands = std::get_if<Commands*>(&key.value))
            std::erase(**commands, "");
}

std::vector<Field> fields_in(ReproFile& file) {
    std::vector<Field> all;
    for (const Key& key : all_keys(file)) {
        const auto add = [&](Shape shape, const std::string& text) {
            if (!text.empty() && text != key.usual) all.push_back({key.name, shape, text});
        };
        const auto add_span = [&](std::optional<Duration> span) {
            if (span) add(Shape::Text, scenario::text_of(*span));
        };
        std::visit(Overloaded{[&](const std::string* text) { add(Shape::Text, *text); },
                              [&](const Duration* span) {
                                  if (*span != Duration()) add_span(*span);
                              },
                              [&](const std::optional<Duration>* span) { add_span(*span); },
                              [&](const std::uint64_t* number) {
                                  add(Shape::Number, std::to_string(*number));
                              },
                              [&](const bool* flag) { add(Shape::Boolean, *flag ? "true" : ""); },
                              [&](const Words* words) { add(Shape::List, joined(*words, ",")); }},
                   key.value);
    }
    drop_empty_commands(file.options);
    return all;
}

std::string table_text(std::vector<Field> fields, std::string_view table) {
    std::erase_if(fields, [&](const Field& field) { return !field.key.starts_with(table); });
    return text::escape_stray_bytes(scenario::other_tables(fields));
}

/// These return what was expected instead of the value.
scenario::Parsed take(const scenario::Setting& setting, std::string& to) {
    to = setting.field.value;
    if (setting.field.shape != Shape::Text) return std::unexpected("a text in quotes");
    if (to.contains('\0')) return std::unexpected("a text without a null character");
    return {};
}
scenario::Parsed take(const scenario::Setting& setting, Duration& to) {
    if (auto parsed = scenario::parse(setting.field.value, to); !parsed) return parsed;
    if (to < Duration{} || to > longest_span_of_repro) return std::unexpected("0s to 720h");
    return {};
}
scenario::Parsed take(const scenario::Setting& setting, std::optional<Duration>& to) {
    return take(setting, to.emplace());
}
scenario::Parsed take(const scenario::Setting& setting, std::uint64_t& to) {
    if (setting.field.shape != Shape::Number)
        return std::unexpected("a whole number without quotes");
    if (auto parsed = scenario::parse(setting.field.value, to); !parsed) return parsed;
    if (std::to_string(to) != setting.field.value)
        return std::unexpected("a whole number of at most 64 bits");
    return {};
}
scenario::Parsed take(const scenario::Setting& setting, bool& to) {
    to = setting.field.value == "true";
    if (setting.field.shape != Shape::Boolean) return std::unexpected("true or false");
    return {};
}
scenario::Parsed take(const scenario::Setting& setting, Words& to) {
    to = setting.words;
    if (setting.field.shape != Shape::List)
        return std::unexpected(R"(a list, such as ["told-late"])");
    return {};
}

std::optional<std::string> read_key(const scenario::Setting& setting, ReproFile& file) {
    const std::string& key = setting.field.key;
    Words known;
    scenario::Parsed parsed;
    if (key.starts_with(programs_table)) {
        known.push_back(key);
        parsed = take(setting, file.repro.programs.hashes[key.substr(programs_table.size())]);
    }
    for (const Key& one : all_keys(file)) {
        known.push_back(one.name);
        if (one.name == key)
            parsed = std::visit([&](auto* value) { return take(setting, *value); }, one.value);
    }
    if (!parsed)
        return fmt::format("found \"{}\"; expected {}", setting.field.value, parsed.error());
    if (std::ranges::contains(known, key)) return std::nullopt;
    const std::string guess = scenario::did_you_mean(key, known);
    const std::string table = key.substr(0, key.find('.')) + ".";
    std::erase_if(known, [&](const std::string& name) { return !name.starts_with(table); });
    return fmt::format("unknown key{} Expected {}", guess,
                       known.empty()
                           ? "[live], [episode], [[fault]], [survey], [programs] or [repro]"
                           : joined(known));
}

std::optional<std::string> wrong_size(const sim::Fault& fault, Duration length) {
    using scenario::text_of;
    if (fault.start < Duration{} || fault.start > length ||
        (sim::fields_of(fault.kind).lasts &&
         (fault.duration <= Duration{} || fault.duration > length - fault.start)))
        return fmt::format(
            "found at = \"{}\" and for = \"{}\"; expected a time between 0s and {}. Change the "
            "fault, or raise episode.length",
            text_of(fault.start), text_of(fault.duration), text_of(length));
    if (fault.ppm < -900'000 || fault.ppm > 1'000'000)
        return fmt::format("found {}; expected -90% to 100%", text_of(Ppm{fault.ppm}));
    if (fault.amount < -longest_span_of_repro || fault.amount > longest_span_of_repro)
        return fmt::format("found {}; expected at most 720h", text_of(fault.amount));
    if (fault.trigger && fault.trigger->nth == 0) return "found when.nth = 0; expected 1 or more";
    if (fault.trigger && fault.trigger->within != Duration{})
        return "found when.within, which only scenarios have; remove it";
    return std::nullopt;
}

Error error_at(const ReproFile& file, const std::string& key, const std::string& message) {
    return {fmt::format("{}: {}", key, message), file.path, file.file.line_of(key)};
}

Result<void> check_file(const ReproFile& file) {
    // [repro] comes last, so it is incomplete in a file that was cut off.
    for (const char* key : {"live.format", "episode.seed", "episode.clients", "episode.length",
                            "repro.kind", "repro.digest", "repro.version"})
        if (!file.file.lines.contains(key))
            return error_at(file, key,
                            "this key is missing; expected a whole repro, as Lockstep writes it");
    const Repro& repro = file.repro;
    if (file.length == Duration{}) return file.wrong("episode.length", "more than 0s");
    if (repro.kind.empty())
        return file.wrong("repro.kind", "a kind of failure, such as two-holders");
    if (repro.digest.size() != 16 ||
        repro.digest.find_first_not_of("0123456789abcdef") != std::string::npos)
        return file.wrong("repro.digest", "sixteen hex digits");
    for (std::size_t i = 0; i < file.faults.size(); ++i)
        if (const auto wrong = wrong_size(file.faults[i], file.length))
            return error_at(file, fmt::format("fault[{}]", i + 1), *wrong);
    return {};
}

}  // namespace

std::string ReproFile::content_now() {
    std::vector<Field> fields = fields_in(*this);
    std::erase_if(fields, [](const Field& field) { return field.key == "live.folder"; });
    const std::string text = table_text(fields, "live.") + table_text(fields, "episode.") +
                             scenario::fault_tables(faults);
    return digest_text(hash_bytes(std::as_bytes(std::span(text))));
}

std::string ReproFile::text(std::uint64_t newest_format) {
    std::string story;
    std::istringstream lines(repro.story);
    for (std::string line; std::getline(lines, line);) story += text::printable(line) + "\n";
    format = newest_format;
    content = content_now();
    std::vector<Field> all = fields_in(*this);
    for (const auto& [program, hash] : repro.programs.hashes)
        all.push_back({std::string(programs_table) + program, Shape::Text, hash});
    return scenario::comment_of(story) + table_text(all, "live.") + table_text(all, "episode.") +
           scenario::fault_tables(faults) + table_text(all, "survey.") +
           table_text(all, programs_table) + table_text(all, "repro.");
}

Result<void> ReproFile::read(const std::string& from, std::uint64_t newest_format) {
    path = from;
    auto loaded = scenario::load_fault_file(path);
    if (!loaded) return loaded.error();
    file = std::move(loaded).value();
    for (scenario::Setting& setting : file.others) {
        setting.field.key = text::restore_stray_bytes(setting.field.key);
        setting.field.value = text::restore_stray_bytes(setting.field.value);
        for (std::string& word : setting.words) word = text::restore_stray_bytes(word);
    }
    for (const scenario::Setting& setting : file.others)
        if (setting.field.key == "live.format" && (!scenario::parse(setting.field.value, format) ||
                                                   format == 0 || format > newest_format))
            return Error{fmt::format("live.format: found {}; this program reads formats 1 to {}. "
                                     "Replay the file with the version that wrote it",
                                     setting.field.value, newest_format),
                         path, setting.line};
    faults = file.faults;
    for (const scenario::Setting& setting : file.others)
        if (const auto mistake = read_key(setting, *this))
            return Error{fmt::format("{}: {}", setting.field.key, *mistake), path, setting.line};
    drop_empty_commands(options);
    repro.options_line = file.line_of("live");
    repro.episode_line = file.line_of("episode");
    for (std::size_t i = 1; i <= faults.size(); ++i)
        repro.fault_lines.push_back(file.line_of(fmt::format("fault[{}]", i)));
    return check_file(*this);
}

Error ReproFile::wrong(const std::string& key, const std::string& expected,
                       std::string found) const {
    for (const scenario::Setting& setting : file.others)
        if (found.empty() && setting.field.key == key) found = setting.field.value;
    return error_at(*this, key, fmt::format("found \"{}\"; expected {}", found, expected));
}

Result<void> check_playable(
    const Repro& repro, const std::string& path, const sim::FaultPlan& faults,
    const std::function<std::string(const sim::FaultPlan&)>& why_unplayable) {
    sim::FaultPlan first;
    for (std::size_t i = 0; i <= faults.size(); ++i) {
        if (i > 0) first.push_back(faults[i - 1]);
        if (const std::string why = why_unplayable(first); !why.empty())
            return Error{why, path, i == 0 ? repro.episode_line : repro.fault_lines.at(i - 1)};
    }
    return {};
}

}  // namespace lockstep::real
