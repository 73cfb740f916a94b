#include "extras/real/verify/run/loops.hpp"

#include <algorithm>

namespace lockstep::real::verify {
namespace {

/// With fresh words in each round, a loop would fill the memory.
constexpr std::size_t most_touches = 64;
constexpr std::size_t most_questions = 10'000;

void add_touch(std::vector<Touch>& all, const Request& request) {
    if (all.size() < most_touches &&
        !std::ranges::contains(all, request.question, &Touch::question))
        all.push_back(touch_of(request));
}

}  // namespace

void Loops::add(const Request& request) {
    if (request.is_routine && !request.is_stored) return;
    if (request.is_new) last_rounds_.clear();
    if (times_asked_.size() == most_questions) times_asked_.clear();
    const bool has_waited = times_asked_[request.question]++ > 1 || request.at < skipped_at_;
    if (request.is_new && skip_ && has_waited) add_touch(skip_->woken, request);
    if (request.only_reads && !request.is_stored) return;
    if (last_rounds_.size() == most_touches)
        last_rounds_.erase(std::ranges::min_element(last_rounds_, {}, [](const auto& one) {
            return std::pair(one.second.is_stored, one.second.at);
        }));
    // A waiter may send the same script as the holder, without any effect.
    if (Request& last = last_rounds_[request.question]; request.is_stored || !last.is_stored)
        last = request;
}

void Loops::on_skip(Duration now, Duration last_news) {
    Skip& skip = skip_ ? *skip_ : skip_.emplace(Skip{last_news});
    ++skip.count;
    for (const Request* request : since({})) add_touch(skip.loops, *request);
    skipped_at_ = now;
}

std::vector<const Request*> Loops::since(Duration time) const {
    std::vector<const Request*> all;
    for (const auto& [question, request] : last_rounds_)
        if (request.at >= time) all.push_back(&request);
    std::ranges::stable_partition(all, &Request::is_stored);
    return all;
}

bool may_have_ended_lease(const Skip& skip) {
    return std::ranges::any_of(skip.loops, [&](const Touch& loop) {
        return loop.names.empty() ||
               (loop.is_stored && std::ranges::any_of(skip.woken, [&](const Touch& woken) {
                    return woken.question == loop.question ||
                           std::ranges::find_first_of(woken.names, loop.names) != woken.names.end();
                }));
    });
}

bool is_cured_by_skip(const Observed& passed, const std::vector<Touch>& loops, Duration until) {
    if (!passed.skip || loops.empty()) return false;
    if (until > passed.checked_at) return true;
    // The skips went further than that, so a dead holder's long lease may have ended in them. But
    // then nobody would keep writing the data that the others wait for.
    const Skip& skip = *passed.skip;
    return std::ranges::any_of(loops, [&](const Touch& loop) {
        if (loop.names.empty()) return skip.count == 1;
        return loop.is_stored && std::ranges::any_of(skip.woken, [&](const Touch& woken) {
                   return woken.question != loop.question &&
                          std::ranges::find_first_of(woken.names, loop.names) != woken.names.end();
               });
    });
}

}  // namespace lockstep::real::verify
