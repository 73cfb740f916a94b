#include "tools/adversary/decisions.hpp"

#include "core/base/in_seconds.hpp"
#include "core/base/overloaded.hpp"
#include "scenarios/world/decision_words.hpp"
#include "tools/adversary/stage.hpp"

#include <string>
#include <variant>

namespace lockstep::adversary {

void tell_decision(Stage& stage, NodeId server, std::uint32_t group, const events::Event& event) {
    const auto words = Overloaded{
        [](const events::SteppedDown& e) { return world::step_down_words(e); },
        [&](const events::TransferBegan& e) {
            return world::transfer_began_words(stage.name(e.successor));
        },
        [&](const events::TransferAborted& e) {
            return world::transfer_aborted_words(stage.name(e.successor));
        },
        [](const events::ExpiryProposed& e) {
            return fmt::format("proposes the expiry of session {}, as entry {}", cite(e.session),
                               cite(e.index));
        },
        [](const events::LeaseInherited& e) {
            return fmt::format("takes over session {}, with {} left of its lease", cite(e.session),
                               span_in_seconds(e.remaining));
        },
        [](const events::Truncated& e) {
            return fmt::format("removes its log from entry {} on", e.from.value);
        },
        [&](const events::SnapshotSent& e) {
            return fmt::format("sends {} its snapshot, up to entry {}", stage.name(e.peer),
                               cite(e.index));
        },
        [](const events::Compacted& e) {
            return fmt::format("replaces its log up to entry {} by a snapshot", cite(e.index));
        },
        [](const events::SnapshotInstalled& e) {
            return fmt::format("installs a snapshot up to entry {}", cite(e.index));
        },
        [](const auto&) { return std::string(); }};
    const bool is_snapshot = std::holds_alternative<events::Compacted>(event) ||
                             std::holds_alternative<events::SnapshotInstalled>(event);
    const std::string text = std::visit(words, event);
    if (text.empty() || !stage.tells()) return;
    const NoteKind kind = std::holds_alternative<events::SteppedDown>(event) ? NoteKind::SteppedDown
                          : is_snapshot                                      ? NoteKind::Snapshot
                                                                             : NoteKind::Decision;
    stage.add_note(server, {kind, text + stage.in_shard(group), {}, event.index()});
}

void tell_change_of_lock(Stage& stage, NodeId leader, const events::Event& event) {
    // After a restart, a leader applies old entries again. So a note must not say "grants".
    const auto tell = [&](NoteKind kind, const std::string& effect) {
        stage.tell(kind, leader, "applies an entry that {}", effect);
    };
    const auto grant = [](const auto& e) {
        return fmt::format("the grant of lock {} to session {} (token {})", cite(e.lock),
                           cite(e.session), cite(e.token));
    };
    std::visit(
        Overloaded{
            [&](const events::Granted& e) { tell(NoteKind::Answer, "makes " + grant(e)); },
            [&](const events::Released& e) { tell(NoteKind::Answer, "releases " + grant(e)); },
            [&](const events::HoldEnded& e) {
                tell(NoteKind::Decision, "ends " + grant(e) + ", because of hold_max");
            },
            [&](const events::Cancelled& e) {
                if (e.effect != events::CancelEffect::ReleasedGrant) return;
                tell(NoteKind::Answer, fmt::format("cancels the grant of lock {} to session {}",
                                                   cite(e.lock), cite(e.session)));
            },
            [&](const events::SessionEnded& e) {
                tell(NoteKind::Answer,
                     fmt::format("ends session {}, and its grants", cite(e.session)));
            },
            [](const auto&) {}},
        event);
}

}  // namespace lockstep::adversary
