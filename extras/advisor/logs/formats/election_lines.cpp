#include "extras/advisor/logs/formats/election_lines.hpp"

#include "extras/advisor/logs/series/line_search.hpp"
#include "extras/advisor/logs/series/stems.hpp"
#include "extras/advisor/logs/series/table_rows.hpp"
#include "support/input/words.hpp"

#include <algorithm>
#include <string>

namespace lockstep::logs {
namespace {

/// HDFS, Vault and DHCP clients fail to renew leases, too. client-go names its file or its lock, or
/// the lease as "namespace/name". `rest` follows "failed to renew lease".
bool is_from_client_go(std::string_view line, std::string_view rest) {
    if (mentions_any(line, {"leaderelection", "leader election", "leader-election"}) ||
        mentions_any(rest, {" lock=", "\"lock\":", "timed out waiting for the condition"}))
        return true;
    if (!rest.starts_with(' ')) return false;
    const std::string_view name = rest.substr(1, rest.find_first_of(" :\"", 1) - 1);
    return std::ranges::count(name, '/') == 1;
}

ElectionEvent failed_renewal(std::string_view line, std::string_view rest) {
    if (!is_from_client_go(line, rest) ||
        mentions_any(line, {"will retry", " retrying", "be retried", "try again", "trying again",
                            " retry in", " attempt ", "(attempt", " attempt=", "\"attempt\""}))
        return ElectionEvent::Retry;
    if (mentions(rest, "context cancel")) return ElectionEvent::Canceled;
    return mentions(rest, "deadline exceeded") ? ElectionEvent::Expired : ElectionEvent::GaveUp;
}

bool names_own_signal(std::string_view text) {
    return mentions_any(
               text, {"sigterm", "sigint", "received signal", "signal received", "got signal",
                      "caught signal", "shutdown signal", "termination signal", "interrupt signal",
                      "signal: terminated", "signal=terminated", R"(signal="terminated)",
                      R"("signal":"terminated)", "received termination", "requested to terminate",
                      "shutdown requested"}) &&
           !mentions_any(text, {"sending sig", "sent sig", "send sig"});
}

/// True if the line names something that the controller manages, as in "pod default/web-1".
bool names_managed_object(std::string_view text) {
    for (const std::string_view kind : {"pod ", "container ", "node ", "job "})
        if (const auto rest = input::after(text, kind))
            if (rest->substr(0, rest->find(' ')).find_first_of("/-0123456789") !=
                std::string_view::npos)
                return true;
    return false;
}

}  // namespace

ElectionEvent election_event(std::string_view line) {
    static constexpr Stems stems{"leas", "lead", " loc", "sigt", "sigi", "igna",
                                 "shut", "topp", "race", "ermi", "tepp"};
    if (!stems.occur_in(line)) return ElectionEvent::None;
    const std::string text = table::folded(line);
    const bool signal = names_own_signal(text);
    if (mentions_any(text, {"leaderelection lost", "leader election lost"})) {
        if (signal || mentions_any(text, {"after stop sequence was engaged", "context cancel",
                                          "during graceful", "during shutdown"}))
            return ElectionEvent::Canceled;
        return mentions(text, "running manager") ? ElectionEvent::Failed : ElectionEvent::Lost;
    }
    constexpr std::string_view failed = "failed to renew lease";
    if (const std::size_t at = text.find(failed); at < text.size())
        return failed_renewal(text, std::string_view(text).substr(at + failed.size()));
    if (mentions(text, "successfully acquired lease")) return ElectionEvent::Acquired;
    if (mentions(text, "attempting to acquire leader lease")) return ElectionEvent::Waiting;
    if (mentions_any(text, {"error retrieving resource lock", "error retrieving lease lock",
                            "failed to update lock", "failed to update lease"}))
        return mentions(text, "context cancel") ? ElectionEvent::Signal : ElectionEvent::Retry;
    if (signal) return ElectionEvent::Signal;
    if (names_managed_object(text)) return ElectionEvent::None;
    if (mentions_any(text,
                     {"graceful shutdown", "shutting down gracefully", "gracefully shutting down",
                      "releasing lease", "released lease", "releasing leader", "stepping down"}))
        return ElectionEvent::Signal;
    return mentions_any(text, {"shutting down", "stopping and waiting for"})
               ? ElectionEvent::Stopping
               : ElectionEvent::None;
}

}  // namespace lockstep::logs
