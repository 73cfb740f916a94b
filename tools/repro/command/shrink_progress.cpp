#include "tools/repro/command/shrink_progress.hpp"

#include "core/base/format.hpp"
#include "support/text/text.hpp"

namespace lockstep::cli {

void ShrinkProgress::show(const harness::ShrinkProgress& progress) {
    if (!line_.due()) return;
    if (progress.size.clients == 0 && progress.size.servers == 0)  // nothing is left to remove
        return line_.show("shrinking: further runs look for the cause");
    line_.show(fmt::format(
        "shrinking: {} tried, {} accepted; now {} faults, {} servers, {} clients, {}",
        harness::grouped(progress.tried), harness::grouped(progress.taken), progress.size.faults,
        progress.size.servers, progress.size.clients, harness::span_text(progress.size.horizon)));
}

}  // namespace lockstep::cli
