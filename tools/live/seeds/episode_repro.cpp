#include "tools/live/seeds/episode_repro.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "core/base/joined.hpp"
#include "core/base/overloaded.hpp"
#include "scenarios/fault_file.hpp"
#include "scenarios/scenario_values.hpp"
#include "support/text/text.hpp"
#include "tools/verify/model/fault_text.hpp"
#include "tools/verify/run/application_run.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <span>
#include <sstream>
#include <string_view>
#include <utility>

namespace lockstep::adapter {
namespace {

using scenario::Field;
using scenario::Shape;
using Words = std::vector<std::string>;

/// Format 1 had no `aims_at_timers`. Format 2 had neither applications nor several adapters.
/// Format 3 had no verify::Choices, and kept the faults at requests as tables with a trigger.
constexpr std::uint64_t repro_format = 4;
constexpr std::string_view programs_table = "programs.";
constexpr Duration longest_span = seconds(3600) * 24 * 30;

/// The values of a file that an EpisodeRepro has no member for, or one of another type.
struct Bookkeeping {
    std::uint64_t format = repro_format;
    std::uint64_t clients = 0;
    std::string content;
    Words starts = {};
    Words faults = {};
    Words order = {};
    Words routes = {};
    Words evidence = {};
};

Words programs_in(const SubjectOptions& options) {
    return verify::program_names(options.workers.size() * options.copies,
                                 options.web_service.empty() ? 0 : options.copies);
}

/// Calls f(key, value) for each key but those of faults and programs, in the order of the file.
template <class F>
void visit_keys(EpisodeRepro& repro, Bookkeeping& more, F&& f) {
    f("live.format", more.format);
    repro.options.visit([&](const char* name, auto& value) {
        std::string key = fmt::format("live.{}", name);
        std::ranges::replace(key, '-', '_');
        if constexpr (std::is_same_v<decltype(value), Commands&>) {
            // Each has a key with its number. The last, empty one takes the next key of a file.
            if (value.empty() || !value.back().empty()) value.emplace_back();
            const std::size_t first = &value == &repro.options.more_adapters ? 2 : 1;
            for (std::size_t i = 0; i < value.size(); ++i)
                f(fmt::format("{}_{}", key, first + i), value[i]);
        } else {
            f(key, value);
        }
    });
    f("live.folder", repro.folder);
    f("episode.seed", repro.episode.seed);
    f("episode.clients", more.clients);
    f("episode.length", repro.episode.length);
    f("episode.shuts_down", repro.episode.shuts_down);
    f("episode.aims_at_timers", repro.episode.aims_at_timers);
    f("episode.starts", more.starts);
    f("episode.jitters", repro.episode.jitters);
    f("episode.faults", more.faults);
    f("episode.serial", repro.episode.choices.is_serial);
    f("episode.order", more.order);
    f("episode.patience", repro.episode.choices.patience);
    f("episode.spreads", repro.episode.choices.spreads);
    f("episode.routes", more.routes);
    f("survey.evidence", more.evidence);
    f("survey.requests", repro.calm.requests);
    f("survey.quiet", repro.calm.quiet);
    f("survey.longest_pause", repro.calm.longest_pause);
    f("survey.lease", repro.lease);
    f("survey.hand_over", repro.hand_over);
    f("survey.patience", repro.patience);
    f("survey.outlives_connection", repro.outlives_connection);
    f("repro.kind", repro.kind);
    f("repro.digest", repro.digest);
    f("repro.content", more.content);
    f("repro.other_files", repro.programs.other_files);
    f("repro.other_files_hash", repro.programs.others_hash);
    f("repro.environment", repro.programs.environment);
    f("repro.build", repro.build);
    f("repro.version", repro.version);
}

Bookkeeping bookkeeping_of(const EpisodeRepro& repro, const std::string& content) {
    const Episode& episode = repro.episode;
    const verify::Choices& choices = episode.choices;
    // A repro that fits an older format keeps it, and with it the hash of its content.
    const bool has_choices = choices.spreads || choices.is_serial || !choices.faults.empty() ||
                             !episode.evidence.empty();
    const bool has_several = !repro.options.workers.empty() || !repro.options.more_adapters.empty();
    Bookkeeping more{has_choices              ? repro_format
                     : has_several            ? 3
                     : episode.aims_at_timers ? 2
                                              : 1,
                     episode.clients, content};
    const Words programs = programs_in(repro.options);
    for (const Duration start : episode.starts) more.starts.push_back(scenario::text_of(start));
    for (const auto& fault : choices.faults) more.faults.push_back(text_of(fault, programs));
    for (const auto& turn : choices.order) more.order.push_back(text_of(turn, programs));
    for (const unsigned route : choices.routes) more.routes.push_back(std::to_string(route + 1));
    for (const std::uint64_t hash : episode.evidence) more.evidence.push_back(digest_text(hash));
    return more;
}

/// Leaves out what is empty, zero or false, except numbers.
std::vector<Field> fields_in(EpisodeRepro repro, const std::string& content) {
    Bookkeeping more = bookkeeping_of(repro, content);
    if (!repro.options.workers.empty()) repro.options.ttl = {};
    std::vector<Field> all;
    visit_keys(repro, more,
               Overloaded{[&](const std::string& key, const std::string& text) {
                              if (!text.empty()) all.push_back({key, Shape::Text, text});
                          },
                          [&](const std::string& key, Duration span) {
                              if (span != Duration{})
                                  all.push_back({key, Shape::Text, scenario::text_of(span)});
                          },
                          [&](const std::string& key, std::uint64_t number) {
                              all.push_back({key, Shape::Number, std::to_string(number)});
                          },
                          [&](const std::string& key, bool flag) {
                              if (flag) all.push_back({key, Shape::Boolean, "true"});
                          },
                          [&](const std::string& key, const Words& words) {
                              if (!words.empty())
                                  all.push_back({key, Shape::List, joined(words, ",")});
                          }});
    std::erase_if(all, [](const Field& field) {
        return ((field.key == "live.permits" || field.key == "live.copies") &&
                field.value == "1") ||
               (field.key == "survey.requests" && field.value == "0") ||
               (field.key == "live.workload" && field.value == SubjectOptions().workload);
    });
    return all;
}

std::string table_text(std::vector<Field> fields, std::string_view table) {
    std::erase_if(fields, [&](const Field& field) { return !field.key.starts_with(table); });
    return scenario::other_tables(fields);
}

/// A hash of what the user may edit to get another run.
std::string content_of(EpisodeRepro repro) {
    repro.folder.clear();
    const std::vector<Field> fields = fields_in(repro, "");
    const std::string text = table_text(fields, "live.") + table_text(fields, "episode.") +
                             scenario::fault_tables(repro.episode.faults);
    return digest_text(hash_bytes(std::as_bytes(std::span(text))));
}

/// These return what was expected instead of the value.
scenario::Wrong take(const scenario::Setting& setting, std::string& to) {
    to = setting.field.value;
    if (setting.field.shape != Shape::Text) return "a text in quotes";
    if (to.find('\0') != std::string::npos) return "a text without a null character";
    return std::nullopt;
}
scenario::Wrong take(const scenario::Setting& setting, Duration& to) {
    if (auto wrong = scenario::parse(setting.field.value, to)) return wrong;
    if (to < Duration{} || to > longest_span) return "0s to 720h";
    return std::nullopt;
}
scenario::Wrong take(const scenario::Setting& setting, std::uint64_t& to) {
    if (setting.field.shape != Shape::Number) return "a whole number without quotes";
    if (auto wrong = scenario::parse(setting.field.value, to)) return wrong;
    if (std::to_string(to) != setting.field.value) return "a whole number of at most 64 bits";
    return std::nullopt;
}
scenario::Wrong take(const scenario::Setting& setting, bool& to) {
    to = setting.field.value == "true";
    return setting.field.shape == Shape::Boolean ? std::nullopt : scenario::Wrong("true or false");
}
scenario::Wrong take(const scenario::Setting& setting, Words& to) {
    to = setting.words;
    return setting.field.shape == Shape::List ? std::nullopt
                                              : scenario::Wrong(R"(a list, such as ["told-late"])");
}

std::optional<std::string> read_key(const scenario::Setting& setting, EpisodeRepro& repro,
                                    Bookkeeping& more) {
    const std::string& key = setting.field.key;
    Words known;
    scenario::Wrong wrong;
    if (key.starts_with(programs_table)) {
        known.push_back(key);
        wrong = take(setting, repro.programs.hashes[key.substr(programs_table.size())]);
    }
    visit_keys(repro, more, [&](const std::string& name, auto& value) {
        known.push_back(name);
        if (name == key) wrong = take(setting, value);
    });
    if (wrong) return fmt::format("found \"{}\"; expected {}", setting.field.value, *wrong);
    if (std::ranges::find(known, key) != known.end()) return std::nullopt;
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
    if (fault.amount < -longest_span || fault.amount > longest_span)
        return fmt::format("found {}; expected at most 720h", text_of(fault.amount));
    if (fault.trigger && fault.trigger->nth == 0) return "found when.nth = 0; expected 1 or more";
    if (fault.trigger && fault.trigger->within != Duration{})
        return "found when.within, which only scenarios have; remove it";
    return std::nullopt;
}

/// Returns the key that is wrong, and what is wrong with it.
std::optional<scenario::Objection> objection_to(const EpisodeRepro& repro, const Bookkeeping& more,
                                                const scenario::FaultFile& file) {
    // [repro] comes last, so it is incomplete in a file that was cut off.
    for (const char* key : {"live.format", "episode.seed", "episode.clients", "episode.length",
                            "repro.kind", "repro.digest", "repro.version"})
        if (!file.lines.contains(key))
            return scenario::Objection{key,
                                       "this key is missing; expected a whole repro, as `lockstep "
                                       "live --simulate --seeds N` writes it"};
    const auto expected = [&](const char* key, const char* what) {
        const auto found = std::ranges::find_if(
            file.others, [&](const scenario::Setting& one) { return one.field.key == key; });
        return scenario::Objection{
            key, fmt::format("found \"{}\"; expected {}",
                             found == file.others.end() ? "" : found->field.value, what)};
    };
    const SubjectOptions& options = repro.options;
    if (options.ttl < shortest_ttl) return expected("live.ttl", "100ms or more");
    if (options.permits < 1 || options.permits > 16) return expected("live.permits", "1 to 16");
    if (more.clients < (options.workers.empty() ? 2 : 1) ||
        more.clients > scenario::limits::clients)
        return expected("episode.clients", "2 to 26");
    if (repro.episode.length == Duration{}) return expected("episode.length", "more than 0s");
    if (repro.kind.empty()) return expected("repro.kind", "a kind of failure, such as two-holders");
    if (repro.digest.size() != 16 ||
        repro.digest.find_first_not_of("0123456789abcdef") != std::string::npos)
        return expected("repro.digest", "sixteen hex digits");
    for (std::size_t i = 0; i < repro.episode.faults.size(); ++i)
        if (auto wrong = wrong_size(repro.episode.faults[i], repro.episode.length))
            return scenario::Objection{fmt::format("fault[{}]", i + 1), *std::move(wrong)};
    return std::nullopt;
}

/// Reads the lists of [episode] and [survey].
std::optional<scenario::Objection> read_lists(const Bookkeeping& more, EpisodeRepro& repro) {
    const auto wrong = [](const char* key, const std::string& found, const char* expected) {
        return scenario::Objection{key, fmt::format("found \"{}\"; expected {}", found, expected)};
    };
    const auto number_in = [](const std::string& text, int base) {
        std::uint64_t number = 0;
        const char* const end = text.data() + text.size();
        return std::from_chars(text.data(), end, number, base).ptr == end ? number : 0;
    };
    const Words programs = programs_in(repro.options);
    verify::Choices& choices = repro.episode.choices;
    for (const std::string& text : more.starts)
        if (take({{"", Shape::Text, text}}, repro.episode.starts.emplace_back()))
            return wrong("episode.starts", text, "0s to 720h");
    for (const std::string& text : more.faults) {
        const auto fault = verify::fault_in(text, programs);
        if (!fault)
            return wrong("episode.faults", text,
                         "a fault of a program in [live], such as \"pause at receive 3 of worker-a "
                         "for 2s\" or \"lost-request at send 1 of worker-a\"");
        choices.faults.push_back(*fault);
    }
    for (const std::string& text : more.order) {
        const auto turn = verify::turn_in(text, programs);
        if (!turn) return wrong("episode.order", text, "a send such as \"worker-a 3\"");
        choices.order.push_back(*turn);
    }
    for (const std::string& text : more.routes) {
        const std::uint64_t route = number_in(text, 10);
        if (route == 0 || route > verify::most_programs)
            return wrong("episode.routes", text, "1 to 25");
        choices.routes.push_back(static_cast<std::uint8_t>(route - 1));
    }
    for (const std::string& text : more.evidence)
        repro.episode.evidence.push_back(number_in(text, 16));
    return std::nullopt;
}

/// Moves the faults at requests of a repro of format 3 to where format 4 has them.
void migrate_faults(EpisodeRepro& repro) {
    sim::FaultPlan& tables = repro.episode.faults;
    std::vector<verify::RequestFault>& faults = repro.episode.choices.faults;
    for (std::size_t i = tables.size(); i-- > 0;)
        if (const auto fault = verify::fault_in(tables[i], programs_in(repro.options))) {
            faults.insert(faults.begin(), *fault);
            tables.erase(tables.begin() + static_cast<std::ptrdiff_t>(i));
            repro.fault_lines.erase(repro.fault_lines.begin() + static_cast<std::ptrdiff_t>(i));
        }
}

}  // namespace

std::string digest_text(std::uint64_t digest) {
    return fmt::format("{:016x}", digest);
}

std::string to_toml(const EpisodeRepro& repro) {
    std::string story;
    std::istringstream lines(repro.story);
    for (std::string line; std::getline(lines, line);) story += harness::printable(line) + "\n";
    std::vector<Field> all = fields_in(repro, content_of(repro));
    for (const auto& [path, hash] : repro.programs.hashes)
        all.push_back({std::string(programs_table) + path, Shape::Text, hash});
    return scenario::comment_of(story) + table_text(all, "live.") + table_text(all, "episode.") +
           scenario::fault_tables(repro.episode.faults) + table_text(all, "survey.") +
           table_text(all, programs_table) + table_text(all, "repro.");
}

Result<EpisodeRepro> load_episode_repro(const std::string& path) {
    const auto loaded = scenario::load_fault_file(path);
    if (!loaded) return loaded.error();
    const scenario::FaultFile& file = loaded.value();
    for (const scenario::Setting& setting : file.others)
        if (setting.field.key == "live.format" && setting.field.value != "1" &&
            setting.field.value != "2" && setting.field.value != "3" &&
            setting.field.value != std::to_string(repro_format))
            return Error{fmt::format("live.format: found {}; this program reads formats 1 to {}. "
                                     "Replay the file with the version that wrote it",
                                     setting.field.value, repro_format),
                         path, setting.line};
    EpisodeRepro repro;
    Bookkeeping more;
    repro.episode.faults = file.faults;
    for (const scenario::Setting& setting : file.others)
        if (const auto wrong = read_key(setting, repro, more))
            return Error{fmt::format("{}: {}", setting.field.key, *wrong), path, setting.line};
    for (Commands* commands :
         {&repro.options.workers, &repro.options.more_adapters, &repro.options.fail_on})
        std::erase(*commands, "");
    auto objection = read_lists(more, repro);
    if (!objection) objection = objection_to(repro, more, file);
    if (objection)
        return Error{fmt::format("{}: {}", objection->key, objection->message), path,
                     file.line_of(objection->key)};
    repro.episode.clients = more.clients;
    repro.edited = content_of(repro) != more.content;
    repro.options_line = file.line_of("live");
    repro.episode_line = file.line_of("episode");
    for (std::size_t i = 1; i <= file.faults.size(); ++i)
        repro.fault_lines.push_back(file.line_of(fmt::format("fault[{}]", i)));
    migrate_faults(repro);
    return repro;
}

Result<Subject> subject_of(const EpisodeRepro& repro, const std::string& path) {
    auto made = subject_of(repro.options);
    if (!made) return Error{"[live]: " + made.error().message, path, repro.options_line};
    Subject& subject = made.value();
    subject.setup.lease = std::max(repro.lease, subject.setup.lease);
    if (subject.application) subject.application->calm = repro.calm;
    subject.setup.hand_over = repro.hand_over;
    subject.setup.outlives_connection = repro.outlives_connection;
    subject.setup.patience = std::max(repro.patience, subject.setup.patience);
    // Adds the faults one by one, to find the line of a wrong one.
    Episode episode = repro.episode;
    episode.faults.clear();
    for (std::size_t i = 0; i <= repro.episode.faults.size(); ++i) {
        if (i > 0) episode.faults.push_back(repro.episode.faults[i - 1]);
        if (const std::string why = verify::why_episode_cannot_play(subject, episode); !why.empty())
            return Error{why, path, i == 0 ? repro.episode_line : repro.fault_lines.at(i - 1)};
    }
    return made;
}

}  // namespace lockstep::adapter
