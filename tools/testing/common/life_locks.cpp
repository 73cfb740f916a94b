// What a worker's locks do. The contract is in docs/server/client.md.
#include "core/base/format.hpp"
#include "support/text/text.hpp"
#include "support/text/utf8.hpp"
#include "tools/testing/common/life.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace lockstep::tools::testing {
namespace {

constexpr std::size_t longest_text = 1'024;
constexpr std::chrono::hours longest_limit(24 * 365);

void check_text(const char* what, std::string_view text, std::size_t shortest) {
    const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
    if (text.size() >= shortest && text.size() <= longest_text &&
        std::ranges::none_of(text, is_control) && text::is_utf8(text))
        return;
    throw ClientError(fmt::format(
        "{} \"{}\" is invalid; expected {} to 1,024 bytes, in UTF-8 and without control characters",
        what, text::printable(text.substr(0, 40)), shortest));
}

Duration limit_of(std::chrono::nanoseconds wait) {
    return wait > longest_limit ? Duration::max() : std::max(Duration{wait.count()}, Duration());
}

}  // namespace

class Life::OwnGrant final : public Lock::Grant {
public:
    explicit OwnGrant(std::shared_ptr<Hold> hold) : hold_(std::move(hold)) {}
    ~OwnGrant() override {
        if (hold_->life != nullptr) hold_->life->release(*hold_);
    }
    OwnGrant(const OwnGrant&) = delete;
    OwnGrant& operator=(const OwnGrant&) = delete;

    bool held() override {
        Life* life = hold_->life;
        if (life == nullptr) return false;
        look(Look::Once);
        const bool is_held = !hold_->lost && life->may_act(*hold_);
        using enum Strand::Turn::Guard;
        if (Strand* strand = life->current()) {
            auto& guard = strand->turn.guard;
            if (guard != Checked) guard = guard == None ? Asked : AskedAgain;
            if (!is_held) guard = None;
        }
        return is_held;
    }
    std::stop_token stop_token() override {
        if (hold_->life != nullptr) look(Look::FromNowOn);
        if (!hold_->stop.stop_possible()) {
            hold_->stop = std::stop_source();
            if (hold_->lost) hold_->stop.request_stop();
        }
        return hold_->stop.get_token();
    }

private:
    void look(Look how) const {
        Life& life = *hold_->life;
        life.count_poll();
        if (Strand* strand = life.current()) strand->turn.watches_lock = true;
        life.on_look(how);
    }

    std::shared_ptr<Hold> hold_;
};

void Life::lose(Hold& hold) {
    if (std::exchange(hold.lost, true)) return;
    hold.lost_at = run_.now();
    hold.loss = run_.note(worker_, Journal::Weight::Failure,
                          [&hold] { return "has lost " + hold.lock->name; });
    run_.mark_as_loss(hold.loss);
    for (const auto& strand : strands_) on_fault(*strand);
    stir();
}

void Life::tell_losses() {
    const bool before = std::exchange(run_.forbids_waits, true);
    for (Hold* hold : holds_)
        if (hold->lost) hold->stop.request_stop();
    run_.forbids_waits = before;
}

/// A crash must not leave a destructor. After one, the user's code runs on until its next call.
void Life::release(Hold& hold) {
    hold.released = true;
    hold.stop.request_stop();
    // A stop callback cannot wait, so the worker's next call sends its release.
    // The same holds during an exception, so that a story tells the exception first.
    if (current() == nullptr || hold.lost || run_.forbids_waits || std::uncaught_exceptions() > 0)
        return;
    try {
        blocking([](Strand&) {});
    } catch (const sim::FiberKilled&) {  // NOLINT(bugprone-empty-catch): the next call throws
    }
}

void Life::send_releases(Strand& strand) {
    while (true) {
        const auto found = std::find_if(holds_.rbegin(), holds_.rend(),
                                        [](const Hold* one) { return one->released; });
        if (found == holds_.rend()) return;
        Hold& hold = **found;
        holds_.erase(std::next(found).base());
        former_holds_.push_back(&hold);
        hold.given_up = !hold.lost && may_act(hold);
        hold.lost = true;
        if (hold.given_up) {
            std::erase_if(strand.turn.given_up,
                          [&hold](const Hold* one) { return one->lock == hold.lock; });
            strand.turn.given_up.push_back(&hold);
        }
        strand.waits_for = nullptr;
        for (Request* write : strand.async_writes) {
            if (!hold.given_up || !std::ranges::contains(write->holds, &hold)) continue;
            write->released_early = true;
            write->unanswered = run_.note(worker_, Journal::Weight::Work, [&hold] {
                return fmt::format("releases {} without waiting for its write", hold.lock->name);
            });
        }
        give_back(strand, hold);
        stir();
    }
}

std::optional<Lock> Life::ask(std::string_view name, std::string_view value,
                              std::chrono::nanoseconds wait, const std::stop_token& cancel) {
    check_text("the lock's name", name, 1);
    check_text("the value", value, 0);
    if (name == "." || name == "..") throw ClientError("the lock's name may not be . or ..");
    std::optional<Lock> granted;
    if (cancel.stop_requested()) return count_poll(), std::nullopt;
    blocking([&](Strand& strand) {
        const NamedLock& lock = run_.lock_named(name);
        Duration limit = limit_of(wait);
        Token order = no_token;
        strand.is_blocked = limit == Duration::max();
        if (await_own_grant(strand, lock, limit, cancel)) {
            const auto mine = std::ranges::find(holds_, &strand, &Hold::taker);
            if (mine != holds_.end() && strand.waits_for != &lock) {
                strand.waits_for = &lock;
                strand.wait = run_.note(worker_, Journal::Weight::Detail, [&lock, hold = *mine] {
                    return fmt::format("waits for {} while it holds {}", lock.name,
                                       hold->lock->name);
                });
            }
            strand.asks_for = &lock;
            order = take(strand, lock, limit, cancel);
            strand.asks_for = nullptr;
            stir();
        }
        strand.is_blocked = false;
        if (order != no_token) granted = grant(strand, lock, order, value);
        if (granted && !cancel.stop_requested()) return;
        granted.reset();
        const Note note = run_.note(worker_, Journal::Weight::Failure,
                                    [&lock] { return "does not get " + lock.name; });
        strand.turn.failed_acquire = {&lock, note, &strand};
    });
    return granted;
}

/// Within a process, those who want one lock take turns. Returns false if the wait is over.
bool Life::await_own_grant(Strand& strand, const NamedLock& lock, Duration& limit,
                           const std::stop_token& cancel) {
    const auto own = [&]() -> Hold* {
        const auto found = std::ranges::find(holds_, &lock, &Hold::lock);
        return found == holds_.end() ? nullptr : *found;
    };
    const auto is_in_use = [&] {
        return (own() != nullptr && !own()->lost) ||
               std::ranges::contains(strands_, &lock, &Strand::asks_for);
    };
    const auto spend = [&](const std::function<bool()>& is_done, Duration most) {
        const Duration began = run_.now();
        await(strand, [&] { return is_done() || cancel.stop_requested(); }, std::min(most, limit));
        if (limit != Duration::max()) limit = std::max(limit - (run_.now() - began), Duration());
    };
    if (Hold* hold = own(); hold != nullptr && !hold->lost && !may_act(*hold)) lose(*hold);
    while (own() != nullptr || is_in_use()) {
        if (is_in_use()) {
            if (limit == Duration::max() && !cancel.stop_possible() && strands_.size() == 1)
                throw std::logic_error(fmt::format(
                    "acquire(\"{}\") would wait for ever: this worker still holds that lock",
                    lock.name));
            spend([&] { return !is_in_use(); }, Duration::max());
        } else if (const Duration left = own()->lost_at + run_.setting.lease / 5 - run_.now();
                   left > Duration() && !own()->released) {
            // The client gives the work under a lost lock this time to stop.
            spend([&] { return own() == nullptr || own()->released; }, left);
        } else {
            own()->released = true;
            send_releases(strand);
            continue;
        }
        if (cancel.stop_requested() || limit == Duration()) return false;
    }
    return true;
}

Lock Life::grant(Strand& strand, const NamedLock& lock, Token order, std::string_view value) {
    auto hold = std::make_shared<Hold>(
        Hold{&lock, order, std::string(value), this, &strand, worker_, run_.now()});
    run_.holds.push_back(hold);
    holds_.push_back(hold.get());
    run_.evidence.add(Evidence::Granted);
    strand.waits_for = nullptr;
    strand.turn.had_lock = true;
    for (const auto& each : strands_)
        if (each->turn.failed_acquire.lock == &lock &&
            (each.get() == &strand || each->parent == &strand))
            each->turn.failed_acquire.lock = nullptr;
    on_grant(*hold);
    return {run_.setting.tokenless_service.empty() ? order : no_token,
            std::make_unique<OwnGrant>(std::move(hold)), Lock::StopTokenOnDemand()};
}

std::optional<Leader> Life::watch(std::string_view name, Token seen, std::chrono::nanoseconds wait,
                                  const std::stop_token& cancel) {
    check_text("the lock's name", name, 1);
    std::optional<Leader> leader;
    blocking([&](Strand& strand) {
        strand.is_blocked = limit_of(wait) == Duration::max();
        leader = follow(strand, run_.lock_named(name), seen, limit_of(wait), cancel);
        strand.is_blocked = false;
        if (!leader || leader->token == seen) return;
        run_.note(worker_, Journal::Weight::Work, [&lock = run_.lock_named(name), now = *leader] {
            if (now.token == no_token) return fmt::format("sees that {} is free", lock.name);
            return fmt::format("sees that {} holds {}, token {}", now.name, lock.name, now.token);
        });
    });
    return leader;
}

}  // namespace lockstep::tools::testing
