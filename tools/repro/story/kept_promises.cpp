// Finds the lines of a story that show how a promise was kept: the grant that survived a failover,
// the one waiter that woke, the shard that went on.
#include "core/base/format.hpp"
#include "tools/repro/story/storyteller.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::repro {
namespace {

/// With fewer, nobody would speak of a herd.
constexpr std::size_t long_queue = 10;
/// Many workloads hold two locks now and then, which is not their point.
constexpr std::size_t many_locks = 3;

}  // namespace

// Failovers

/// Follows the oldest grant of the group that still lasts.
void Storyteller::begin_failover() {
    std::optional<Survivor> oldest;
    for (const auto& [key, hold] : state_.holds())
        if (hold.is_granted() && hold.group == group_ && (!oldest || hold.token < oldest->token))
            oldest = Survivor{hold.token, hold.session, hold.lock};
    survivors_.erase(group_);
    if (!oldest) return;
    survivors_.emplace(group_, *oldest);
    promote(oldest->token);
}

/// Tells the first thing that the new leader does for the holder of an earlier grant.
bool Storyteller::tell_survival(SessionId session, const std::string& deed) {
    const auto found = survivors_.find(group_);
    if (found == survivors_.end()) return false;
    Survivor& survivor = found->second;
    const auto* hold = state_.find(survivor.lock, survivor.session, survivor.token);
    if (survivor.session != session || survivor.is_told || state_.leader(group_) != process_ ||
        hold == nullptr || !hold->is_granted())
        return false;
    survivor.is_told = true;
    important(fmt::format("{}: its grant of {}{} has survived the failover", deed,
                          names_.lock(survivor.lock), names_.token(survivor.token, " (", ")")),
              text::Tone::Good);
    lines_.back().point = StoryPoint::SurvivedFailover;
    return true;
}

void Storyteller::tell(const events::RenewalAnswered& e) {
    renewed_[{group_, e.session}] = at_;
    if (survivors_.contains(group_) &&
        tell_survival(e.session, fmt::format("renews {}'s lease", client_of(e.session))))
        return;
    const std::size_t locks = grants_of(e.session).size();
    if (locks < many_locks || locks <= most_renewed_) return;
    most_renewed_ = locks;
    ordinary("renewals of many locks",
             fmt::format("renews {}'s lease: one renewal keeps all {} locks of its session",
                         client_of(e.session), text::grouped(locks)),
             text::Tone::Good);
    lines_.back().highlight = Highlight::SharedRenewal;
}

void Storyteller::tell(const events::Answered& e) {
    if (e.operation != events::Operation::Acquire) return;
    if (const auto survivor = survivors_.find(group_);
        survivor != survivors_.end() && survivor->second.token == e.token)
        (void)tell_survival(e.session,
                            fmt::format("answers {}'s repeated request", client_of(e.session)));
    if (!hand_over_ || hand_over_->at != at_ || hand_over_->lock != e.lock ||
        hand_over_->line < taken_)
        return;
    ++hand_over_->woken;
    lines_[hand_over_->line - taken_].text = fmt::format(
        "{}: this wakes {} of {} waiters{}", hand_over_->text, hand_over_->woken,
        text::grouped(hand_over_->waiters), hand_over_->to_first ? ", the first in the queue" : "");
}

// Grants

void Storyteller::show_grant(const events::Granted& e) {
    StoryLine& line = lines_.back();
    line.topic = LineTopic::Grant;
    ++grants_told_;
    show_first_turn();
    show_hand_over(e);
    if (next_grant_ != Highlight::None)
        line.highlight = std::exchange(next_grant_, Highlight::None);
    if (shard_told_ || finishing_) return;
    for (const auto& [group, elected] : elected_) {
        if (group == group_ || state_.leader(group)) continue;
        line.text = fmt::format("{}, while group {} has no leader", in_group(line.text), group);
        line.highlight = Highlight::OtherShard;
        shard_told_ = true;
        return;
    }
}

void Storyteller::show_first_turn() {
    StoryLine& line = lines_.back();
    if (grants_told_ == 1 || (grants_told_ == 2 && line.topic == LineTopic::Grant))
        line.highlight = Highlight::FirstTurn;
}

// Queues

void Storyteller::show_hand_over(const events::Granted& e) {
    hand_over_.reset();
    const auto queue = queues_.find(e.lock);
    if (queue == queues_.end()) return;
    const auto place = std::ranges::find(queue->second, e.session);
    if (place == queue->second.end()) return;
    const std::size_t waiters = queue->second.size();
    const bool to_first = place == queue->second.begin();
    queue->second.erase(place);
    if (queue->second.empty()) queues_.erase(queue);

    const bool is_record = waiters >= long_queue && waiters > longest_queue_;
    const bool skips_waiter =
        std::exchange(waiter_died_, false) || next_grant_ == Highlight::AfterTimeout;
    if (is_record) {
        longest_queue_ = waiters;
        lines_.back().highlight = Highlight::LongQueue;
    }
    if (is_record || (skips_waiter && waiters > 1))
        hand_over_ = HandOver{taken_ + lines_.size() - 1, at_,     e.lock,
                              lines_.back().text,         waiters, to_first};
}

void Storyteller::show_timeout(const events::Cancelled& e) {
    const auto queue = queues_.find(e.lock);
    if (queue == queues_.end()) return;
    if (queue->second.size() >= long_queue && !std::exchange(timeout_told_, true)) {
        lines_.back().text = fmt::format("{} has waited too long, and leaves the queue for {}",
                                         client_of(e.session), names_.lock(e.lock));
        lines_.back().highlight = Highlight::Timeout;
        next_grant_ = Highlight::AfterTimeout;
    }
    std::erase(queue->second, e.session);
    if (queue->second.empty()) queues_.erase(queue);
}

std::vector<std::string> Storyteller::leave_queues(SessionId session) {
    std::vector<std::string> locks;
    for (auto& [lock, queue] : queues_)
        if (std::erase(queue, session) > 0) locks.push_back(names_.lock(lock));
    std::erase_if(queues_, [](const auto& queue) { return queue.second.empty(); });
    return locks;
}

}  // namespace lockstep::repro
