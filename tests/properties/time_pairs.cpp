#include "tests/properties/pairs.hpp"

namespace lockstep::properties::test {

using namespace lockstep::events;
using enum PropertyId;

namespace {

/// The leader appends something so long after it opened the session, which is still there.
void outlives(Story& story, Duration span) {
    serves(story);
    story.at(seconds(1)).by(n1, opened(5, alice)).at(seconds(1) + span);
    does(story, 9);
    does(story, 10);
    story.by(n1, expired(5, 10, 1));
}

/// Alice's session expires; the lock goes to bob so long after that.
void kept_back_for(Story& story, Duration span) {
    serves(story);
    story.by(n1, opened(5, alice)).by(n1, granted(5, 1, 7)).at(seconds(20));
    story.by(n1, expired(5, 9, 1)).by(n1, delay_starts(5, 7, 9)).at(seconds(20) + span);
    does(story, 10);
    story.by(n1, delay_ends(10)).by(n1, granted(6, 1, 10));
}

void held_for(Story& story, Duration span) {
    serves(story);
    story.by(n1, granted(5, 1, 7)).at(span);
    does(story, 9);
    story.by(n1, hold_ended(5, 1, 7, 9));
}

/// Alice waits for at most 4 s.
void waits_for(Story& story, Duration span) {
    story.at(seconds(1)).by(alice, acquires(5, 1, seconds(4))).at(seconds(1) + span);
    story.by(alice, returns(5, 1, AcquireOutcome::TimedOut));
}

void renews_after(Story& story, Duration span) {
    has_session(story);
    story.at(seconds(1) + span).by(alice, RenewalSent{SessionId(5), SendingNo(2)});
}

void believes_for(Story& story, Duration span) {
    has_session(story);
    story.at(seconds(1) + span).by(alice, sim::DeadlinePassed{5});
}

void checkpoints_after(Story& story, Duration span) {
    serves(story);
    story.at(seconds(1));
    does(story, 7);
    story.by(n1, LeasesCheckpointed{LogIndex(7), Term(1), 1}).at(seconds(1) + span);
    does(story, 8);
    story.by(n1, LeasesCheckpointed{LogIndex(8), Term(1), 1});
}

/// Leader n1 is cut off from the others, and steps down so long after that.
void leads_alone_for(Story& story, Duration span) {
    all_up(story);
    story.at(seconds(10));
    for (const sim::ProcessId other : {n2, n3}) story.by(n1, sim::LinkTroubled{other, true, true});
    story.at(seconds(10) + span).by(n1, SteppedDown{Term(1), StepDownReason::QuorumLost});
}

}  // namespace

Setup with_options() {
    Setup setup = cast();
    setup.lock_delay = setup.hold_max = setup.checkpoint_every = seconds(1);
    return setup;
}

void has_session(Story& story) {
    story.at(seconds(1)).by(alice, opens(5)).by(n1, opened(5, alice));
    story.by(alice, SessionTold{SessionId(5), Nonce(1005), LocalTime{}});
}

void serves(Story& story) {
    story.by(n1, leads(1));
    does(story, 1);
}

void does(Story& story, std::uint64_t index) {
    story.by(n1, entry(index, 1, index)).by(n1, applies(index, index));
}

Pairs time_pairs() {
    const Ppm drift = cast().drift_bound;
    const Duration second_at_least = shrink(seconds(1), drift);
    const Duration ttl_at_most = stretch(cast().ttl, drift) + cast().heartbeat + prompt;
    const Duration renewal_at_most = stretch(cast().renew_every, drift) + prompt;
    const Duration belief_at_most =
        stretch(shrink(cast().ttl, drift) - cast().margin, drift) + prompt;
    const Duration alone_at_most = stretch(cast().election_timeout_max, drift) * 3;
    const Duration tick{1};
    return {
        {Time1,
         {[=](Story& story) { outlives(story, ttl_at_most + tick); },
          [=](Story& story) { outlives(story, ttl_at_most); },
          "the lease of alice (session 5) should last 10.000000 s from 1.000000 s on"}},
        {Time2,
         {[=](Story& story) { kept_back_for(story, second_at_least - tick); },
          [=](Story& story) { kept_back_for(story, second_at_least); },
          "lock jobs became free 0.989999 s after its holder, session 5, expired", with_options()}},
        {Time3,
         {[=](Story& story) { held_for(story, second_at_least - tick); },
          [=](Story& story) { held_for(story, second_at_least); },
          "the service ended the hold of lock jobs by session 5 (token 7) after 0.989999 s",
          with_options()}},
        {Time4,
         {[=](Story& story) { waits_for(story, stretch(seconds(4), drift) + prompt + tick); },
          [=](Story& story) { waits_for(story, stretch(seconds(4), drift) + prompt); },
          "client alice asked for lock jobs at 1.000000 s, with a maximum wait of 4.000000 s; the "
          "wait ended after 4.05"}},
        {Time5,
         {[=](Story& story) { renews_after(story, renewal_at_most + tick); },
          [=](Story& story) { renews_after(story, renewal_at_most); },
          "client alice did not renew its session 5 from 1.000000 s to"}},
        {Time6,
         {[=](Story& story) { believes_for(story, belief_at_most + tick); },
          [=](Story& story) { believes_for(story, belief_at_most); },
          "client alice considered its session 5 expired at"}},
        {Time7,
         {[=](Story& story) { checkpoints_after(story, second_at_least / 2 - tick); },
          [=](Story& story) { checkpoints_after(story, second_at_least / 2); },
          "server n1 wrote a checkpoint of the leases 0.494999 s after the previous checkpoint",
          with_options()}},
        {Time8,
         {[=](Story& story) { leads_alone_for(story, alone_at_most + tick); },
          [=](Story& story) { leads_alone_for(story, alone_at_most); },
          "although no majority had been able to answer it since 10.000000 s"}},
    };
}

}  // namespace lockstep::properties::test
