// Reads and writes the file of an ApplicationRepro.
#include "extras/real/episodes/repro_file.hpp"
#include "extras/real/verify/model/fault_text.hpp"
#include "extras/real/verify/results/application_repro.hpp"
#include "extras/real/verify/results/migrations.hpp"
#include "extras/real/verify/run/play.hpp"
#include "extras/real/verify/run/subject.hpp"
#include "scenarios/format/scenario_values.hpp"

#include <charconv>
#include <utility>

namespace lockstep::real::verify {
namespace {

using Texts = std::vector<std::string>;

/// The version of the repro file format of `verify`.
/// - Format 3 was the first. It stored the faults at requests as TOML tables.
/// - Format 4 added the search's decisions (struct Choices).
/// - Format 5 added infrastructure faults, and failures that the report lists as "inconclusive".
/// - Format 6 added planned failovers and vanishing servers. It also added outages that hit all
///   programs, or that do not begin at a send.
constexpr std::uint64_t newest_format = 6;

/// The lists of an episode, as its file has them.
struct Lists {
    Texts starts, faults, order, routes, evidence;
};

Texts programs_in(const ApplicationRepro& repro) {
    const Options& options = repro.subject.options;
    return program_names(options.workers.size() * options.copies,
                         options.service.empty() ? 0 : options.copies);
}

ReproFile file_of(ApplicationRepro& repro, Lists& lists) {
    Episode& episode = repro.episode;
    CalmPace& calm = repro.subject.application.calm;
    return {repro,
            repro.subject.options.keys(true),
            {{"episode.seed", &episode.seed},
             {"episode.clients", &episode.clients},
             {"episode.length", &episode.length},
             {"episode.starts", &lists.starts},
             {"episode.jitters", &episode.jitters},
             {"episode.faults", &lists.faults},
             {"episode.serial", &episode.choices.is_serial},
             {"episode.order", &lists.order},
             {"episode.patience", &episode.choices.patience},
             {"episode.spreads", &episode.choices.spreads},
             {"episode.routes", &lists.routes},
             {"episode.others_follow", &episode.choices.others_follow},
             {"episode.overtime", &episode.choices.overtime},
             {"episode.hasty", &episode.is_hasty},
             {"episode.unskipped_from", &episode.unskipped_from},
             {"survey.evidence", &lists.evidence},
             {"survey.requests", &calm.requests, "0"},
             {"survey.quiet", &calm.quiet},
             {"survey.longest_pause", &calm.longest_pause},
             {"survey.endless", &calm.endless, "0"}},
            episode.faults,
            episode.length};
}

Lists lists_of(const ApplicationRepro& repro) {
    const Episode& episode = repro.episode;
    const Choices& choices = episode.choices;
    const Texts programs = programs_in(repro);
    Lists lists;
    for (const Duration start : episode.starts) lists.starts.push_back(scenario::text_of(start));
    for (const auto& fault : choices.faults) lists.faults.push_back(text_of(fault, programs));
    for (const auto& turn : choices.order) lists.order.push_back(text_of(turn, programs));
    for (const unsigned route : choices.routes) lists.routes.push_back(std::to_string(route + 1));
    for (const std::uint64_t hash : episode.evidence) lists.evidence.push_back(digest_text(hash));
    return lists;
}

Result<void> read_lists(const Lists& lists, const ReproFile& file, ApplicationRepro& repro) {
    const auto wrong = [&](const char* key, const std::string& found, const char* expected) {
        return file.wrong(key, expected, found);
    };
    const auto number_in = [](const std::string& text, int base) {
        std::uint64_t number = 0;
        const char* const end = text.data() + text.size();
        return std::from_chars(text.data(), end, number, base).ptr == end ? number : 0;
    };
    const Texts programs = programs_in(repro);
    Choices& choices = repro.episode.choices;
    for (const std::string& text : lists.starts)
        if (Duration& start = repro.episode.starts.emplace_back();
            !scenario::parse(text, start) || start < Duration() || start > longest_span_of_repro)
            return wrong("episode.starts", text, "0s to 720h");
    for (const std::string& text : lists.faults) {
        const auto fault = fault_in(text, programs);
        if (!fault)
            return wrong("episode.faults", text,
                         "a fault of a program in [live], such as \"pause at receive 3 of worker-a "
                         "for 2s\" or \"lost-request at send 1 of worker-a\"");
        choices.faults.push_back(*fault);
    }
    for (const std::string& text : lists.order) {
        const auto turn = turn_in(text, programs);
        if (!turn) return wrong("episode.order", text, "a send such as \"worker-a 3\"");
        choices.order.push_back(*turn);
    }
    for (const std::string& text : lists.routes) {
        const std::uint64_t route = number_in(text, 10);
        if (route == 0 || route > most_programs) return wrong("episode.routes", text, "1 to 25");
        choices.routes.push_back(static_cast<std::uint8_t>(route - 1));
    }
    for (const std::string& text : lists.evidence)
        repro.episode.evidence.push_back(number_in(text, 16));
    return {};
}

}  // namespace

bool is_application_repro(const std::string& path) {
    const auto file = scenario::load_fault_file(path);
    return file && (file.value().lines.contains("live.worker_1") ||
                    file.value().lines.contains("live.check"));
}

std::string ApplicationRepro::text() const {
    ApplicationRepro copy = *this;
    Lists lists = lists_of(*this);
    return file_of(copy, lists).text(newest_format);
}

Result<void> ApplicationRepro::read(const std::string& path) {
    Lists lists;
    subject.application.calm.longest_pause = {};
    ReproFile file = file_of(*this, lists);
    if (auto done = file.read(path, newest_format); !done) return done;
    if (subject.options.workers.empty()) return file.wrong("live.worker_1", "a command");
    if (auto done = read_lists(lists, file, *this); !done) return done;
    if (episode.clients < 1 || episode.clients > most_programs)
        return file.wrong("episode.clients", "1 to 25");
    lists = lists_of(*this);
    edited = file.content_now() != file.content;
    migrate_faults(*this, programs_in(*this));
    return {};
}

Result<void> ApplicationRepro::prepare(const std::string& path) {
    const auto made = subject_of(subject.options);
    if (!made) return Error{"[live]: " + made.error().message, path, options_line};
    const CalmPace calm = std::exchange(subject, made.value()).application.calm;
    subject.application.calm = calm;
    return check_playable(*this, path, episode.faults, [&](const sim::FaultPlan& faults) {
        Episode shorter = episode;
        shorter.faults = faults;
        return why_episode_cannot_play(subject, shorter);
    });
}

}  // namespace lockstep::real::verify
