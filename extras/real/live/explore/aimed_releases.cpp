#include "extras/real/live/explore/aimed_releases.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"

#include <array>
#include <utility>

namespace lockstep::real::live {

AimedReleases::AimedReleases(const Setup& setup, std::uint64_t seed, std::deque<Actor>& actors)
    : setup_(setup), actors_(actors), random_(hash_words(seed, hash_name("aimed releases"))) {}

Meeting* AimedReleases::meeting() {
    if (at_renewal_) return &*at_renewal_;
    return at_timeout_ ? &*at_timeout_ : nullptr;
}

void AimedReleases::consider(Actor& holder, Time now) {
    if (holder_ != nullptr || !holder.is_running()) return;
    if (!(random_.below(3) > 0 && aim_at_timeout(now)) && random_.below(2) == 0)
        aim_at_renewal(holder, now);
    if (meeting() != nullptr) holder_ = &holder;
}

bool AimedReleases::aim_at_timeout(Time now) {
    for (Actor& actor : actors_) {
        Client& waiter = actor.client();
        const std::optional<Call>& call = waiter.open_call();
        if (!actor.is_running() || !call || call->verb != Verb::Acquire) continue;
        // An earlier wait shows the real limit, which the library may have rounded.
        const Duration wait = waiter.last_vain_wait() != Duration{}
                                  ? waiter.last_vain_wait()
                                  : waiter.role().longest_wait.value_or(Duration{});
        const Time end = call->asked + wait.ns;
        // A seed has no control that would show a longer delay to be harmless.
        const Time release = end - GrantAtTimeout::short_lead.ns;
        if (release < now || Duration{end - now} > setup_.lease * 3 / 2) continue;
        at_timeout_.emplace(waiter, setup_,
                            GrantAtTimeout::Timing{release, end + GrantAtTimeout::lag.ns,
                                                   1 + random_.below(3) / 2});
        waiter_ = &actor;
        story_ = fmt::format("the wait of {} is about to end", waiter.name());
        return true;
    }
    return false;
}

void AimedReleases::aim_at_renewal(Actor& holder, Time now) {
    using Order = ReleaseAtRenewal::Order;
    constexpr std::array<std::pair<Order, const char*>, 3> orders{{
        {Order::BeforeRequest, "sends a renewal, which is a little late"},
        {Order::BeforeReply, "sends a renewal, whose reply is a little late"},
        {Order::RenewalInRelease, "is about to renew"},
    }};
    // A library without a timer would only hold its lock for longer.
    if (!setup_.renews || silences_ >= 2) return;
    const auto& [order, what] = orders.at(random_.below(orders.size()));
    at_renewal_.emplace(holder.client(), setup_, order, 1 + random_.below(4) / 3, period_, now);
    story_ = fmt::format("{} {}", holder.client().name(), what);
}

std::string AimedReleases::act(Time now) {
    Meeting* const current = meeting();
    if (current == nullptr) return "";
    const bool is_due = current->is_time_to_release(now);
    if (current->is_over() || (!has_released_ && !holder_->client().holds())) {
        end();
        return "";
    }
    has_released_ = has_released_ || is_due;
    return is_due ? story_ : "";
}

Time AimedReleases::next_time() const {
    return at_renewal_ ? at_renewal_->next_time() : at_timeout_ ? at_timeout_->next_time() : never;
}

void AimedReleases::leave_out(const Actor& actor) {
    if (&actor == holder_ || &actor == waiter_) end();
}

void AimedReleases::end() {
    meeting()->end();
    if (at_renewal_) {
        period_ = at_renewal_->period();
        silences_ = at_renewal_->was_silent() ? silences_ + 1 : 0;
    }
    at_renewal_.reset();
    at_timeout_.reset();
    holder_ = nullptr;
    waiter_ = nullptr;
    has_released_ = false;
}

}  // namespace lockstep::real::live
