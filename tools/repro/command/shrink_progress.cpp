#include "tools/repro/command/shrink_progress.hpp"

#include "core/base/format.hpp"
#include "support/text/text.hpp"

namespace lockstep::repro::command {

void ShrinkProgress::show(const repro::ShrinkProgress& progress) {
    if (!line_.due()) return;
    if (progress.size.clients == 0 && progress.size.servers == 0)  // nothing is left to remove
        return line_.show("shrinking: further runs look for the cause");
    line_.show(fmt::format(
        "shrinking: {} tried, {} accepted; now {} faults, {} servers, {} clients, {}",
        text::grouped(progress.tried), text::grouped(progress.taken), progress.size.faults,
        progress.size.servers, progress.size.clients, text::span_text(progress.size.horizon)));
}

}  // namespace lockstep::repro::command
