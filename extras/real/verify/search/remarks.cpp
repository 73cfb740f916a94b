#include "extras/real/verify/search/remarks.hpp"

#include "core/base/format.hpp"
#include "extras/real/verify/run/cause.hpp"

#include <algorithm>

namespace lockstep::real::verify {
namespace {

/// Workers that die alike may have different last words.
constexpr std::size_t most_variants = 3;

}  // namespace

Remarks::Remarks(const Application& application)
    : application_(application), has_sent_(application.programs()) {}

void Remarks::add(const RunResult& result) {
    const Observed& run = result.observed;
    for (std::size_t program = 0; program < run.requests.size(); ++program)
        if (run.requests[program] > 0) has_sent_.at(program) = true;
    is_service_called_ =
        is_service_called_ || std::ranges::any_of(run.places, [&](const Place& place) {
            return place.peer && application_.is_service(*place.peer);
        });
    if (outputs_.empty()) outputs_ = run.outputs;
    for (const std::string& caveat : result.verdict.caveats) {
        std::string outline = caveat;
        std::erase_if(outline, [](char c) { return c >= '0' && c <= '9'; });
        auto& variants = caveats_[caveat.substr(0, caveat.find('\n'))];
        if (variants.size() < most_variants) variants.try_emplace(outline, caveat);
    }
}

std::vector<std::string> Remarks::warnings() const {
    std::vector<std::string> all;
    for (const auto& [first_line, variants] : caveats_)
        for (const auto& [outline, caveat] : variants) all.push_back(caveat);
    const std::size_t workers = application_.workers();
    const std::vector<std::string> names = program_names(workers, has_sent_.size() - workers);
    std::vector<std::string> silent;
    for (std::size_t program = 0; program < has_sent_.size(); ++program)
        if (!has_sent_[program]) silent.push_back(names.at(program));
    if (!silent.empty())
        all.push_back(listed(silent) + " made no request, so no fault could be injected there");
    if (!application_.service.empty() && !is_service_called_)
        all.emplace_back("no worker has called the service. Let them call it at $SERVICE_URL");
    if (!outputs_.empty())
        all.push_back(fmt::format(
            "the commands change {}{}, which all runs share. So runs take turns, and no fault "
            "is injected at such a file. Keep shared files in $SHARED_DIR, and others in $TMPDIR",
            outputs_.front(), outputs_.size() > 1 ? " and other files" : ""));
    for (const std::string& reason : not_judged_)
        all.push_back("some cases prove nothing, because " + reason);
    return all;
}

}  // namespace lockstep::real::verify
