// What a worker's requests to the store and to the services do.
#include "core/base/format.hpp"
#include "tools/testing/common/life.hpp"

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <utility>

namespace lockstep::tools::testing {
namespace {

using Kind = Request::Kind;

std::string token_text(Token token) {
    return token == no_token ? "without a token" : fmt::format("with token {}", token);
}

std::string sending_text(const Request& request) {
    if (request.kind == Kind::Read)
        return fmt::format("asks for {} {}", request.name, token_text(request.token));
    if (request.kind == Kind::Write)
        return fmt::format("writes {} {}", key_and_value(request.name, request.value),
                           token_text(request.token));
    if (request.kind == Kind::Remote) return fmt::format("calls \"{}\"", request.name);
    if (request.idempotency_key.empty())
        return fmt::format("calls \"{}\" without an idempotency key", request.name);
    return fmt::format("calls \"{}\" with the key \"{}\"", request.name, request.idempotency_key);
}

Note note_sending(Run& run, const Request& request) {
    return run.note(request.worker, Journal::Weight::Detail,
                    [&request] { return sending_text(request); });
}

/// Looks only at the first `count` entries.
const Strand::Known* last_known(const Strand& strand, std::size_t count, const Key& key) {
    while (count-- > 0)
        if (strand.known[count].key == &key) return &strand.known[count];
    return nullptr;
}

Strand::Known& known_of(Strand& strand, const Key& key) {
    for (std::size_t at = strand.known.size(); at-- > strand.known_to_tasks;)
        if (strand.known[at].key == &key) return strand.known[at];
    const Strand::Known* old = last_known(strand, strand.known_to_tasks, key);
    for (const Strand* one = &strand; old == nullptr && one->parent != nullptr; one = one->parent)
        old = last_known(*one->parent, one->known_of_parent, key);
    return strand.known.emplace_back(old != nullptr ? *old : Strand::Known{&key});
}

bool has_lock_of(const Hold& hold, const std::vector<const Hold*>& holds) {
    return std::ranges::contains(holds, hold.lock, &Hold::lock);
}

/// A turn may well call after its release, but a task should have been stopped.
std::vector<const Hold*> grants_of(const Request& request) {
    if (request.of_task && request.former_hold != nullptr) return {request.former_hold};
    return request.holds;
}

/// Call this when the worker has got the confirmation of the request.
void note_claim(const Request& request) {
    const bool is_fenced_write = request.kind == Kind::Write && request.token != no_token;
    const bool may_change = request.kind == Kind::Remote && request.change != Request::Change::None;
    if (!is_fenced_write && !may_change) return;
    for (const Hold* hold : grants_of(request)) {
        if (is_fenced_write ? request.token == hold->order
                            : request.change == Request::Change::Some) {
            if (hold->claim.is_used) hold->claim.requests.clear();
            hold->claim.requests.push_back(&request);
            hold->claim.is_used = hold->claim.is_possible = false;
        } else {
            hold->claim.is_possible = true;
        }
    }
    for (const Hold* hold : request.other_holds) hold->claim.is_possible = true;
}

bool points_into(const RemoteCall& call, const sim::Fiber& fiber) {
    if (!call.show) return false;
    std::vector<std::max_align_t> room(call.size / sizeof(std::max_align_t) + 1);
    bool found = false;
    call.show(room.data(), [&] {
        const auto bytes = std::as_bytes(std::span(room));
        for (std::size_t at = 0; at + sizeof(void*) <= call.size; at += sizeof(void*)) {
            const void* word = nullptr;
            std::memcpy(static_cast<void*>(&word), &bytes[at], sizeof(void*));
            found = found || fiber.has_on_stack(word) ||
                    (call.may_have_references && sim::is_mapped(word));
        }
    });
    return found;
}

}  // namespace

Request& Life::begin(Strand& strand, Kind kind, std::string_view name, Token token,
                     std::uint64_t site, bool has_key) {
    // A line that sometimes leaves out its token or its key makes two different calls.
    before_request(strand, kind, name,
                   site == 0 ? 0 : hash_words(site, token != no_token || has_key));
    Request& request = run_.new_request();
    request.kind = kind;
    request.worker = worker_;
    request.sender = strand.number;
    request.name = name;
    request.token = token;
    request.site = site;
    request.of_task = strand.is_task;
    if (kind == Kind::Read || kind == Kind::Write) request.key = &run_.store.key_named(name);
    if (kind == Kind::Write && !request.key->was_read) strand.turn.written.insert(request.key);
    if (kind == Kind::Read) request.follows_own_write = strand.turn.written.contains(request.key);
    if (kind != Kind::Read) strand.waits_for = nullptr, strand.turn.has_worked = true;
    find_holds(strand, request);
    return request;
}

/// A token chooses among the grants, but the other locks of its worker still count.
void Life::find_holds(Strand& strand, Request& request) {
    const std::vector<const NamedLock*>& parents = strand.spawned_under;
    const bool inherits_all = !parents.empty() && !strand.turn.had_lock;
    const bool has_token = find_grant_of_token(request);
    for (const Hold* hold : holds_)
        if (hold->taker == &strand || inherits_all || std::ranges::contains(parents, hold->lock)) {
            if (!has_token)
                request.holds.push_back(hold);
            else if (!has_lock_of(*hold, request.holds))
                request.other_holds.push_back(hold);
        }
    if (!has_token) request.failed_acquire = strand.turn.failed_acquire;
    const std::vector<const Hold*>& given_up = strand.turn.given_up;
    if (request.holds.empty() && inherits_all && !former_holds_.empty())
        request.former_hold = former_holds_.back();
    else if (request.holds.empty() && !given_up.empty())
        request.former_hold = given_up.back();
    if (request.kind != Kind::Write) return;
    for (const Hold* hold : given_up)
        if (hold != request.former_hold && !has_lock_of(*hold, request.holds) &&
            !has_lock_of(*hold, request.other_holds))
            request.other_holds.push_back(hold);
}

bool Life::find_grant_of_token(Request& request) const {
    if (request.token == no_token) return false;
    for (const Hold* hold : holds_)
        if (hold->order == request.token) request.holds.push_back(hold);
    if (!request.holds.empty()) return true;
    const auto former = std::find_if(former_holds_.rbegin(), former_holds_.rend(),
                                     [&](const Hold* one) { return one->order == request.token; });
    if (former == former_holds_.rend()) return false;
    request.holds = {*former};
    request.released_early = (*former)->given_up;
    request.has_old_token = std::ranges::contains(holds_, (*former)->lock, &Hold::lock);
    return true;
}

Answer Life::finish(Strand& strand, Request& request) {
    if (!exchange(strand, request)) {
        request.timed_out = true;
        request.unanswered = run_.note(worker_, Journal::Weight::Failure, [&request] {
            return fmt::format("gets no answer about {} in time", request.name);
        });
        on_fault(strand);
        return {.timed_out = true};
    }
    if (request.accepted != true) {
        run_.note(worker_, Journal::Weight::Failure, [&request] {
            return fmt::format("hears that its request about {} is refused", request.name);
        });
        on_fault(strand);
        return {.refused = true};
    }
    if (request.kind == Kind::Read || request.basis != nullptr || request.overwrites)
        known_of(strand, *request.key).from = &request;
    note_claim(request);
    return {};
}

/// A worker sees its own writes, so a request first waits for those of its key.
void Life::await_async_writes(Strand& strand, std::optional<std::string_view> key) {
    if (strand.async_writes.empty()) return;
    for (Request* write : std::exchange(strand.async_writes, {})) {
        if (key && write->name != *key) {
            strand.async_writes.push_back(write);
            continue;
        }
        const Answer answer = finish(strand, *write);
        strand.async_answer.refused |= answer.refused;
        strand.async_answer.timed_out |= answer.timed_out;
    }
}

Answer Life::flush() {
    Answer answer{.refused = true};
    blocking([&](Strand& strand) {
        await_async_writes(strand);
        answer = std::exchange(strand.async_answer, {});
    });
    return answer;
}

const std::any* Life::get(std::string_view key, Token token) {
    const std::any* value = nullptr;
    const std::uint64_t site = std::exchange(site_, 0);
    blocking([&](Strand& strand) {
        await_async_writes(strand, key);
        Request& read = begin(strand, Kind::Read, key, token, site);
        read.at_worker = note_sending(run_, read);
        const bool has_failed = !finish(strand, read);
        known_of(strand, *read.key).unread = has_failed;
        if (has_failed) return;
        read.at_worker = run_.note(
            worker_, Journal::Weight::Work,
            [&read] {
                return fmt::format("reads {} {}", key_and_value(read.name, read.value),
                                   token_text(read.token));
            },
            &read.name);
        value = &read.value;
    });
    return value;
}

void Life::learn_from(Strand& strand, const Strand& task) {
    if (&strand == &task) return;
    for (const Strand::Known& known : task.known) {
        const Request*& own = known_of(strand, *known.key).from;
        if (known.from != nullptr && (own == nullptr || known.from->version > own->version))
            own = known.from;
    }
}

/// A task that has never read a key may have its value from another one, through a variable.
const Request* Life::basis_for(Strand& strand, const Key& key) const {
    const Request* basis = known_of(strand, key).from;
    if (basis != nullptr) return basis;
    for (const auto* others : {&ended_tasks_, &strands_})
        for (const auto& other : *others)
            for (const Strand::Known& known : other->known)
                if (known.key == &key && known.from != nullptr &&
                    (basis == nullptr || known.from->version > basis->version))
                    basis = known.from;
    return basis;
}

Answer Life::put(std::string_view key, std::any value, Token token, Writing how) {
    Answer answer{.refused = true};
    const std::uint64_t site = std::exchange(site_, 0);
    const Fingerprint print = value_;
    blocking([&](Strand& strand) {
        if (how != Writing::Async) await_async_writes(strand, key);
        Request& write = begin(strand, Kind::Write, key, token, site);
        write.print = print;
        write.value = std::move(value);
        write.overwrites = how == Writing::Overwrite;
        write.after_failed_read = known_of(strand, *write.key).unread;
        if (!write.overwrites) write.basis = basis_for(strand, *write.key);
        write.at_worker = note_sending(run_, write);
        if (how == Writing::Async) {
            post(strand, write);
            strand.async_writes.push_back(&write);
        } else {
            answer = finish(strand, write);
        }
        after_write(strand);
    });
    return answer;
}

void Life::calls_from(const char* file, int line) {
    site_ = hash_words(hash_of(file), line);
}

void Life::comes_from(int line, const Fingerprint& value) {
    site_ = static_cast<std::uint64_t>(line);
    value_ = value;
}

Answer Life::call(std::string_view effect, std::string_view idempotency_key) {
    Answer answer{.refused = true};
    const std::uint64_t site = std::exchange(site_, 0);
    blocking([&](Strand& strand) {
        Request& request =
            begin(strand, Kind::Call, effect, no_token, site, !idempotency_key.empty());
        request.idempotency_key = idempotency_key;
        request.follows_check = strand.turn.guard == Strand::Turn::Guard::Checked;
        for (const Hold* hold : grants_of(request)) {
            request.claims.emplace_back(hold, hold->claim);
            hold->claim.is_used = true;
        }
        request.at_worker = note_sending(run_, request);
        answer = finish(strand, request);
        after_write(strand);
    });
    return answer;
}

Answer Life::call_service(std::string_view name, const RemoteCall& call, std::any& result) {
    Answer answer{.refused = true};
    blocking([&](Strand& strand) {
        if (points_into(call, *strand.runs_on))
            return run_.promises.on_mistake(
                worker_,
                fmt::format("calls remote(\"{}\") with a function that refers to its variables. A "
                            "late request runs when these are gone. Capture by value: [=] or "
                            "[job], but neither [&] nor [this]",
                            name));
        Request& request =
            begin(strand, Kind::Remote, name, no_token, hash_of(call.function->name()));
        request.service = call.service;
        request.function = call.run;
        request.function_type = call.function;
        request.fingerprint = call.fingerprint;
        request.at_worker = note_sending(run_, request);
        answer = finish(strand, request);
        if (answer) result = request.value;
        if (result.has_value() && !std::ranges::contains(strand.turn.replied, call.service))
            strand.turn.replied.push_back(call.service);
        after_write(strand);
    });
    return answer;
}

}  // namespace lockstep::tools::testing
