#include "properties/raft/storage.hpp"

namespace lockstep::kinds {
const ViolationKind refused_log_used{Raft7, "refused-log-used", {.despite_disks = true}};
const ViolationKind log_would_be_damaged{Raft7, "log-would-be-damaged", {.fits_topic = true}};
const ViolationKind vote_lost{Raft7, "vote-lost", {.fits_topic = true}};
const ViolationKind vote_not_durable{Raft7, "vote-not-durable", {.fits_topic = true}};
const ViolationKind term_lost{Raft7, "term-lost", {.fits_topic = true}};
const ViolationKind term_not_durable{Raft7, "term-not-durable", {.fits_topic = true}};
const ViolationKind log_damaged{Raft7, "log-damaged", {.fits_topic = true}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

void Storage::on(const Stamp& stamp, const events::VoteCast& e) {
    Promised& p = promised_[stamp.process];
    if (e.term < p.vote) return;
    p.vote = e.term;
    p.candidate = e.candidate;
}

void Storage::on(const Stamp& stamp, const events::LogDurable& e) {
    Promised& p = promised_[stamp.process];
    p.index = e.index;
    p.term = e.term;
}

void Storage::on(const Stamp& stamp, const events::Truncated& e) {
    allow_end(promised_[stamp.process], e.from.prev());
}

void Storage::on(const Stamp& stamp, const events::SnapshotInstalled& e) {
    Promised& p = promised_[stamp.process];
    allow_end(p, e.index);
    // The disk has the old entry until the snapshot is on the disk. Then it has the leader's entry.
    if (e.index == p.index) p.term = Term();
}

void Storage::on(const Stamp& stamp, const events::Recovered& e) {
    if (refused_[stamp.process].made)
        context_.ledger.violated(kinds::refused_log_used, stamp, [&] {
            return fmt::format(
                "server {} found its log file damaged, and starts all the same; it may "
                "have forgotten votes and entries",
                context_.name(stamp.process));
        });
    Promised& p = promised_[stamp.process];
    compare(stamp, p, {e.term, e.vote, e.last_index, e.last_term, false}, true);
    // Later starts are compared with what was found now, so that a loss is reported only once.
    p = {e.term, e.vote, e.last_index, e.last_term};
}

void Storage::on(const Stamp& stamp, const events::WouldRecover& e) {
    // A refused file has no term and no entries that could be compared.
    if (!e.refused) return compare(stamp, promised_[stamp.process], e, false);
    context_.ledger.checked(PropertyId::Raft7);
    context_.ledger.violated(kinds::log_would_be_damaged, stamp, [&] {
        return fmt::format(
            "server {} would refuse to restart if it lost power now: its recovery would not accept "
            "its log file",
            context_.name(stamp.process));
    });
}

void Storage::compare(const Stamp& stamp, const Promised& p, const events::WouldRecover& found,
                      bool restarted) {
    const char* starts = restarted ? "restarted" : "would restart, if it lost power now,";
    if (!p.vote && !p.index) return;  // the server has promised nothing yet
    context_.ledger.checked(PropertyId::Raft7);
    // Terms never decrease along a log. So a log that ends with an older term lacks the promised
    // entry, however long the log is.
    const bool other_entry =
        found.last_index == p.index ? found.last_term != p.term : found.last_term < p.term;
    const bool lost_entries = found.last_index < p.index || (p.term && other_entry);
    if (found.term == p.vote && p.candidate && found.vote != p.candidate) {
        context_.ledger.violated(
            restarted ? kinds::vote_lost : kinds::vote_not_durable, stamp, [&] {
                return fmt::format(
                    "server {} {} in term {} with {}, although it had reported a durable vote for "
                    "{} "
                    "in that term",
                    context_.name(stamp.process), starts, found.term.value,
                    found.vote ? "a vote for " + context_.name(found.vote) : "no vote",
                    context_.name(p.candidate));
            });
    } else if (found.term < p.vote) {
        context_.ledger.violated(
            restarted ? kinds::term_lost : kinds::term_not_durable, stamp, [&] {
                return fmt::format(
                    "server {} {} in term {}, although it had reported a durable vote in term {}",
                    context_.name(stamp.process), starts, found.term.value, p.vote.value);
            });
    } else if (lost_entries) {
        context_.ledger.violated(
            restarted ? kinds::entries_lost : kinds::entries_not_durable, stamp, [&] {
                return fmt::format(
                    "server {} {} with a log that ends at index {} (term {}), "
                    "although it had reported "
                    "its log as durable up to index {} (term {})",
                    context_.name(stamp.process), starts, cite(found.last_index),
                    found.last_term.value, cite(p.index), p.term.value);
            });
    }
}

void Storage::on(const Stamp& stamp, const events::StorageRefused& e) {
    refused_[stamp.process].made = true;
    context_.ledger.checked(PropertyId::Raft7);
    context_.ledger.violated(kinds::log_damaged, stamp, [&] {
        return fmt::format(
            "server {} refuses to start: its recovery does not accept its log file at byte {}",
            context_.name(stamp.process), e.offset);
    });
}

void Storage::on(const Stamp& stamp, const events::TornTailCut& e) {
    const Promised& p = promised_[stamp.process];
    if (e.offset > 0 || (!p.vote && !p.index)) return;
    context_.ledger.checked(PropertyId::Raft7);
    context_.ledger.violated(kinds::damaged_log_discarded, stamp, [&] {
        return fmt::format(
            "server {} could read nothing of its log file, discarded it, and starts as if "
            "it had never voted; it should refuse the file",
            context_.name(stamp.process));
    });
}

void Storage::allow_end(Promised& p, LogIndex index) {
    if (index >= p.index) return;
    p.index = index;
    p.term = Term();
}

}  // namespace lockstep::properties
