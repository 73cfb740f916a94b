#include "extras/history/check/overlaps.hpp"

#include <algorithm>

namespace lockstep::history {

void Overlaps::begin(const Span& span, std::int64_t now, const Found& found) {
    settle(now, found);
    holds_.push_back({span, Reading::Plain, 0, 0, false, {}});
    first_end_ = std::min(first_end_, span.to);
}

void Overlaps::end(std::uint64_t grant, std::int64_t to, std::uint64_t line, Ending ending,
                   std::int64_t now, const Found& found) {
    const auto is_meant = [grant](const Hold& h) {
        return h.span.grant == grant && h.reading == Reading::Plain;
    };
    // Holds mostly end in the order in which they began, so the search goes on behind the last one.
    const auto last = holds_.begin() + std::min(last_ended_, std::ssize(holds_));
    auto hold = std::find_if(last, holds_.end(), is_meant);
    if (hold == holds_.end()) hold = std::ranges::find_if(holds_, is_meant);
    if (hold != holds_.end() && hold->span.to > to) {
        last_ended_ = hold - holds_.begin();
        hold->span.to = std::max(to, hold->span.from);
        hold->span.to_line = line;
        hold->span.ending = ending;
        first_end_ = std::min(first_end_, hold->span.to);
    }
    settle(now, found);
}

void Overlaps::asked(std::uint64_t grant, std::int64_t at, std::uint64_t line, std::int64_t until,
                     std::int64_t now, const Found& found) {
    const auto hold = std::ranges::find_if(holds_, [&](const Hold& h) {
        return h.span.grant == grant && h.reading == Reading::Plain && h.span.to > at;
    });
    if (hold == holds_.end()) return;
    Hold second = *hold;
    second.span.to = until;
    second.span.ending = until == Span::open ? Ending::None : Ending::Deadline;
    // The second interpretation begins with the release. Earlier overlaps count for the hold
    // itself.
    second.span.from = std::max(at, hold->span.from);
    second.reading = Reading::Asked;
    second.release_line = line;
    second.has_hit = false;
    end(grant, at, line, Ending::Release, now, found);
    if (second.span.to > second.span.from) holds_.push_back(second);
}

void Overlaps::answered(std::uint64_t grant, Reading reading, std::uint64_t line, std::int64_t now,
                        const Found& found) {
    const auto hold = std::ranges::find_if(holds_, [&](const Hold& h) {
        return h.span.grant == grant && h.reading == Reading::Asked;
    });
    if (hold == holds_.end()) return;
    if (reading == Reading::Plain) {
        holds_.erase(hold);
        return;
    }
    hold->reading = reading;
    hold->answer_line = line;
    first_end_ = std::min(first_end_, hold->span.to);
    settle(now, found);
}

void Overlaps::asks_again(std::uint32_t process, std::int64_t at, std::int64_t now,
                          const Found& found) {
    for (Hold& hold : holds_) {
        if (hold.span.process != process || hold.reading == Reading::Plain || hold.span.to <= at)
            continue;
        hold.span.to = std::max(at, hold.span.from);
        hold.span.ending = Ending::Reacquired;
        first_end_ = std::min(first_end_, hold.span.to);
    }
    settle(now, found);
}

void Overlaps::finish(const Found& found) {
    for (Hold& hold : holds_)
        if (hold.reading == Reading::Asked) hold.reading = Reading::Unknown;
    // The history is over, so the holds that are left have no end. Each pair is compared once.
    while (!holds_.empty()) {
        const Hold last = holds_.back();
        holds_.pop_back();
        // If no release was recorded, all pairs overlap. A hundred for each hold show that.
        for (std::size_t i = 0, overlaps = 0; i < holds_.size() && overlaps < 100; ++i) {
            const Hold& other = holds_[i];
            if (last.reading == Reading::Plain) {
                if (compare(other, last.span, found) && other.reading == Reading::Plain) ++overlaps;
            } else if (other.reading == Reading::Plain) {
                compare(last, other.span, found);
            }
        }
        if (last.has_hit) compare(last, last.hit, found);
        forget(last);
    }
}

/// Judges and forgets the holds that no later line can overlap: those that ended more than four
/// clock errors ago. Lines may be out of order by two clock errors. The times of two lines may also
/// be wrong by two clock errors together.
void Overlaps::settle(std::int64_t now, const Found& found) {
    if (first_end_ > now - 2 * error_) return;
    first_end_ = Span::open;
    for (std::size_t i = 0; i < holds_.size();) {
        if (!ended(holds_[i]) || holds_[i].span.to > now - 2 * error_) {
            if (ended(holds_[i])) first_end_ = std::min(first_end_, holds_[i].span.to);
            ++i;
            continue;
        }
        const Hold hold = holds_[i];
        judge(hold, i, found);
        forget(hold);
        holds_.erase(holds_.begin() + static_cast<std::ptrdiff_t>(i));
    }
}

void Overlaps::judge(const Hold& hold, std::size_t position, const Found& found) {
    for (std::size_t i = 0; i < holds_.size(); ++i) {
        Hold& other = holds_[i];
        if (i == position || may_overlap(other.span, hold.span)) continue;
        if (hold.reading != Reading::Plain && other.reading != Reading::Plain) continue;
        if (ended(other)) {
            if (other.reading == Reading::Plain)
                compare(hold, other.span, found);
            else
                compare(other, hold.span, found);
            continue;
        }
        // The other hold goes on, and its end is not known yet.
        if (hold.reading != Reading::Plain) {
            compare(hold, other.span, found);
            continue;
        }
        const bool meets = hold.span.to - std::max(hold.span.from, other.span.from) > -error_ &&
                           !before_release(other, hold.span);
        if (meets && (!other.has_hit || hold.span.from < other.hit.from)) {
            other.has_hit = true;
            other.hit = hold.span;
        }
    }
    if (hold.has_hit) compare(hold, hold.hit, found);
}

bool Overlaps::compare(const Hold& a, const Span& b, const Found& found) const {
    if (may_overlap(a.span, b)) return false;
    if (before_release(a, b)) return false;
    const std::int64_t by = std::min(a.span.to, b.to) - std::max(a.span.from, b.from);
    if (error_ == 0 ? by <= 0 : by <= -error_) return false;
    // In a second interpretation, the hold whose release is in doubt comes first.
    const bool in_order = a.reading != Reading::Plain || a.span.from <= b.from;
    found({in_order ? a.span : b, in_order ? b : a.span, by, by > error_, a.reading, a.release_line,
           a.answer_line});
    return by > error_;
}

}  // namespace lockstep::history
