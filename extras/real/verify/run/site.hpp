#pragma once

#include "extras/real/engine/simulated/simulated_engine.hpp"
#include "extras/real/verify/model/application.hpp"
#include "extras/real/verify/model/episode.hpp"
#include "extras/real/verify/model/observed.hpp"
#include "extras/real/verify/run/happenings.hpp"
#include "extras/real/verify/run/loops.hpp"

#include <cstddef>
#include <deque>
#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace lockstep::real::verify {

/// The machines of one run of an application, and its record.
struct Site {
    const Subject& subject;
    const Application& application;
    const Episode& episode;
    SimulatedEngine& engine;
    Secrets& secrets = engine.transcript().secrets();
    std::deque<Happening> happenings{};
    Observed observed{};
    std::set<std::string> caveats{};       ///< what weakens a pass, each in one sentence
    Duration last_news{};                  ///< of any program; see RequestLog
    Time began = 0;                        ///< when the setup had ended
    std::vector<sandbox::NodeId> nodes{};  ///< of the programs
    Loops loops{};

    Duration now() const { return {engine.world().now() - began}; }
    const std::string& name_of(std::size_t program) const {
        return subject.setup.client_names.at(program);
    }
    std::optional<std::size_t> program_at(sandbox::NodeId node) const;
    std::optional<std::size_t> server_at(sandbox::NodeId node) const;
    /// Renames a file or folder of a machine, if it exists. Removing it would free its inode, and
    /// the real file system would then decide which later file gets that number.
    void put_away(const std::filesystem::path& path) const;
    /// The machine after those of the programs runs the setup and the check.
    sandbox::Started start(const std::string& command, std::size_t machine) const;
    /// Gives the happening its time, and adds it to the log.
    void tell(Happening happening);
    /// Warns that no fault can strike these requests. `remedy` is a sentence, or empty.
    void warn_of_unseen(const std::string& who, const std::string& which, const char* remedy);
};

/// "2 s", "25 h"
std::string length_text(Duration span);

}  // namespace lockstep::real::verify
