#include "tests/properties/pairs.hpp"

#include <algorithm>

namespace lockstep::properties::test {

using namespace lockstep::events;
using enum PropertyId;

namespace {

const Duration timeout = stretch(cast().election_timeout_max, cast().drift_bound);

/// Everybody is up from the beginning, and n1 leads term 1 with one entry that all have.
void one_entry(Story& story) {
    all_up(story);
    does(story, 1);
    for (const sim::ProcessId server : {n1, n2, n3}) story.by(server, durable(1, 1));
}

void replaced_after(Story& story, Duration span) {
    one_entry(story);
    story.at(seconds(1) + span).by(n2, leads(2, 1, 1)).at(seconds(100));
}

/// The leader stops, and the next one is elected so much later.
void elected_after(Story& story, Duration span) {
    one_entry(story);
    story.at(seconds(50)).by(n1, sim::ProcessStopped{});
    story.at(seconds(50) + span).by(n2, leads(2, 1, 1));
}

/// Follower n2 has the second entry so much later than its leader.
void follows_after(Story& story, Duration span) {
    one_entry(story);
    story.at(seconds(50)).by(n1, entry(2, 1, 2)).by(n3, durable(2, 1));
    story.at(seconds(50) + span).by(n2, durable(2, 1));
}

/// Three waiters are granted the lock by and by, and so many of them hear of it late.
void late_notices(Story& story, int late) {
    one_entry(story);
    for (unsigned i = 1; i <= 3; ++i) {
        const Duration begins = seconds(10 * static_cast<int>(i));
        const Duration news = prompt + cast().renew_every / 10;
        story.at(begins).by(alice, acquires(5, i, Duration::max())).by(n1, queued(5, i, 10 * i));
        story.at(begins + seconds(1)).by(n1, granted(5, i, 10 * i + 1));
        story.at(begins + seconds(1) + news + Duration{late-- > 0 ? 1 : 0});
        story.by(alice, told(5, i, 10 * i + 1)).by(n1, released(5, i, 10 * i + 1, 10 * i + 2));
    }
}

void snapshot_again_after(Story& story, Duration span) {
    const SnapshotSent snapshot{n2, LogIndex(5), Term(1)};
    story.at(seconds(1)).by(n1, snapshot).at(seconds(1) + span).by(n1, snapshot);
}

void compacts_every(Story& story, std::uint64_t entries, std::uint64_t times) {
    for (std::uint64_t n = 1; n <= times; ++n) story.by(n1, Compacted{LogIndex(entries * n)});
}

/// So many entries change nothing.
void idle_entries(Story& story, std::uint64_t count) {
    one_entry(story);
    for (std::uint64_t i = 0; i < count; ++i) does(story, 2 + i);
    does(story, 2 + count);
    story.by(n1, answers(5, 1, 2 + count, AnswerStatus::Ok));
}

void idle_messages(Story& story, std::uint64_t count) {
    one_entry(story);
    story.at(seconds(10)).by(sim::ProcessId(), sim::MessagesCounted{900, 100});
    story.at(seconds(11)).by(sim::ProcessId(), sim::MessagesCounted{1'000 + count, 0});
}

/// A client of three servers tries to open a session 16 times within the span.
void opens_within(Story& story, Duration span) {
    for (std::uint64_t i = 0; i <= 15; ++i)
        story.at(seconds(1) + span * static_cast<std::int64_t>(i) / 15).by(alice, opens(5, i == 0));
}

Setup with_snapshots() {
    Setup setup = cast();
    setup.snapshot_every = 10;
    return setup;
}

}  // namespace

Pairs effort_pairs() {
    const Duration tick{1};
    // The first election took a second of what the two of them have.
    const Duration election_at_most = timeout * 6 - seconds(1);
    const Duration patience = shrink(cast().election_timeout_min, cast().drift_bound) / 3;
    return {
        {Raft8,
         {[](Story& story) { story.by(n1, VoteCast{Term(3), n1}).by(n1, leads(3)); },
          [](Story& story) {
              story.by(n1, VoteCast{Term(3), n1}).by(n2, VoteCast{Term(3), n1}).by(n1, leads(3));
          },
          "server n1 became leader of term 3 when only 1 of 3 servers had stored a vote for it"}},
        {Avail2,
         {[=](Story& story) { replaced_after(story, timeout * 2); },
          [=](Story& story) { replaced_after(story, timeout * 2 - tick); },
          "server n1, leader of term 1, was replaced or stepped down at 5.04"}},
        {Avail3,
         {[=](Story& story) { elected_after(story, election_at_most + tick); },
          [=](Story& story) { elected_after(story, election_at_most); },
          "had no leader from 50.000000 s to 61.1"}},
        {Avail4,
         {[=](Story& story) { follows_after(story, timeout * 3 + tick); },
          [=](Story& story) { follows_after(story, timeout * 3); },
          "server n2 did not have index 2 on its disk by 56.06"}},
        {Wake2,
         {[](Story& story) { late_notices(story, 3); },
          [](Story& story) { late_notices(story, 2); },
          "3 of 3 waiters learned late that they had been granted a lock"}},
        {Cost1,
         {[=](Story& story) { snapshot_again_after(story, patience - tick); },
          [=](Story& story) { snapshot_again_after(story, patience); },
          "server n1 sent server n2 the snapshot of index 5 again after 0.32"}},
        {Cost2,
         {[](Story& story) { compacts_every(story, 4, 32); },
          [](Story& story) { compacts_every(story, 5, 32); },
          "server n1 replaced its log by a snapshot after 4 entries; it should do so every 10",
          with_snapshots()}},
        {Cost3,
         {[](Story& story) { idle_entries(story, 23); },
          [](Story& story) { idle_entries(story, 22); },
          "23 of 25 entries that leaders wrote into the log changed nothing"}},
        {Cost4,
         {[](Story& story) { idle_messages(story, 149); },
          [](Story& story) { idle_messages(story, 148); },
          "149 messages were sent within 1.000000 s while no client requested a lock"}},
        {Cost5,
         {[=](Story& story) { opens_within(story, milliseconds(50) - tick); },
          [](Story& story) { opens_within(story, milliseconds(50)); },
          "client alice tried 16 times within 0.049"}},
    };
}

}  // namespace lockstep::properties::test
