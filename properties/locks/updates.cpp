#include "properties/locks/updates.hpp"

namespace lockstep::kinds {
const ViolationKind update_not_durable{Fence2, "update-not-durable"};
const ViolationKind copy_refused{Fence2, "copy-refused"};
const ViolationKind accepted_update_missing{Fence2, "accepted-update-missing"};
const ViolationKind false_repeat{Fence2, "false-repeat"};
const ViolationKind repeat_answered_differently{Fence2, "repeat-answered-differently"};
const ViolationKind accepted_call_missing{Fence2, "accepted-call-missing"};
const ViolationKind lost_update{Fence2, "lost-update", {.fits_topic = true}};
const ViolationKind version_went_back{Fence2, "version-went-back"};
const ViolationKind update_applied_twice{Fence2, "update-applied-twice"};
const ViolationKind refused_then_accepted{Fence2, "refused-then-accepted"};
}  // namespace lockstep::kinds

namespace lockstep::properties {
namespace {

std::string spelled(std::uint64_t key) {
    return fmt::format("{}/{}", key >> 32, key & 0xffff'ffff);
}

}  // namespace

void Updates::on(const Stamp& stamp, const events::WriteAccepted& e) {
    History& history = histories_[stamp.process];
    context_.ledger.checked(PropertyId::Fence2);
    on_what_it_read(stamp, e, history);
    once(stamp, e);
    history = {e.op, e.version, true};
}

// A crash may come after a write is durable and before it is reported. Such a write counts from
// here.
void Updates::on(const Stamp& stamp, const events::WriteRecovered& e) {
    if (e.version <= histories_[stamp.process].version) return;
    on(stamp,
       events::WriteAccepted{e.token, e.n, e.op, e.read_version, e.prior_version, e.version});
}

void Updates::on(const Stamp& stamp, const events::WouldRemember& e) {
    const History& history = histories_[stamp.process];
    if (e.version >= history.version) return;
    context_.ledger.violated(kinds::update_not_durable, stamp, [&] {
        return fmt::format(
            "resource {} would lose {} if it lost power now; it would go back from version {} to "
            "version {}",
            context_.name(stamp.process), whose(history.last_op), history.version, e.version);
    });
}

void Updates::on(const Stamp& stamp, const events::WriteRejected& e) {
    // A resource may refuse a write that it accepted before, if it has seen a newer token since.
    const History& history = histories_[stamp.process];
    if (history.begun && history.last_op == e.op && e.held_token <= e.token) {
        context_.ledger.violated(kinds::copy_refused, stamp, [&] {
            return fmt::format(
                "resource {} refused a copy of {}, although it had accepted this update as version "
                "{}",
                context_.name(stamp.process), whose(e.op), history.version);
        });
    }
    Operation* operation = find(e.op);
    if (operation && operation->accepted == 0) operation->refused_first = true;
}

void Updates::on(const Stamp& stamp, const events::WriteTold& e) {
    if (e.outcome != events::WriteOutcome::Accepted) return;
    const Operation* operation = find(e.op);
    if (!operation) return;
    context_.ledger.checked(PropertyId::Fence2);
    if (operation->accepted > 0) return;
    context_.ledger.violated(kinds::accepted_update_missing, stamp, [&] {
        return fmt::format(
            "{} was reported as accepted by resource {}, although it is not in the history of the "
            "resource",
            whose(e.op), context_.name(e.resource));
    });
}

void Updates::on(const Stamp& stamp, const events::CallAccepted& e) {
    context_.ledger.checked(PropertyId::Fence2);
    if (e.first) return took_effect(stamp, e.key, e.op);
    const Call* call = find(stamp.process, e.key);
    if (!call || call->effects > 0) return;
    context_.ledger.violated(kinds::false_repeat, stamp, [&] {
        return fmt::format(
            "endpoint {} answered {} as a repeated call, although no call with its key, {}, is in "
            "the history",
            context_.name(stamp.process), whose(e.op), spelled(e.key));
    });
}

// If a crash kept a call from being reported, the call counts from here, like a write.
void Updates::on(const Stamp& stamp, const events::CallRecovered& e) {
    const Call* call = find(stamp.process, e.key);
    if (!call || (call->effects > 0 && call->op == e.op)) return;
    took_effect(stamp, e.key, e.op);
}

void Updates::on(const Stamp& stamp, const events::CallTold& e) {
    if (e.outcome != events::WriteOutcome::Accepted) return;
    Call* call = find(e.resource, e.key);
    if (!call) return;
    context_.ledger.checked(PropertyId::Fence2);
    if (!call->told) call->told = e.value;
    if (*call->told != e.value) {
        context_.ledger.violated(kinds::repeat_answered_differently, stamp, [&] {
            return fmt::format(
                "endpoint {} returned value {} to {}, although another call with the same key, {}, "
                "got value {}",
                context_.name(e.resource), e.value, whose(e.op), spelled(e.key), *call->told);
        });
    }
    if (call->effects > 0) return;
    context_.ledger.violated(kinds::accepted_call_missing, stamp, [&] {
        return fmt::format(
            "{} was reported as accepted by endpoint {}, although no call with its key, {}, is in "
            "the history",
            whose(e.op), context_.name(e.resource), spelled(e.key));
    });
}

Updates::Call* Updates::find(sim::ProcessId endpoint, std::uint64_t key) {
    std::vector<Call>& calls = endpoints_[endpoint][static_cast<std::uint32_t>(key >> 32)].calls;
    if (calls.empty()) [[unlikely]]
        calls.resize(Series::kept);
    Call& call = calls[key % Series::kept];
    if (call.key > key) return nullptr;
    if (call.key < key) call = {key, 0, 0, std::nullopt};
    return &call;
}

void Updates::took_effect(const Stamp& stamp, std::uint64_t key, std::uint64_t op) {
    Call* call = find(stamp.process, key);
    if (!call) return;
    if (call->effects++ > 0) {
        context_.ledger.violated(kinds::call_applied_twice, stamp, [&] {
            return fmt::format(
                "{} took effect at endpoint {} with the key {}, although {} had already taken "
                "effect with this key",
                whose(op), context_.name(stamp.process), spelled(key),
                call->op == op ? "it" : whose(call->op));
        });
    }
    call->op = op;
}

Updates::Operation* Updates::find(std::uint64_t op) {
    std::vector<Operation>& operations = clients_[client_of(op)].operations;
    if (operations.empty()) [[unlikely]]
        operations.resize(Client::kept);
    Operation& operation = operations[op % Client::kept];
    if (operation.id > op) return nullptr;
    if (operation.id < op) operation = {op, 0, false};
    return &operation;
}

std::string Updates::writer_of(std::uint64_t op) const {
    const sim::ProcessId client = client_of(op);
    return worker_name(context_.name(client), context_.setup.workers->of_operation(client, op));
}

std::string Updates::whose(std::uint64_t op) const {
    const std::uint64_t life = op >> 48 << 8 | (op >> 24 & 0xff);
    return fmt::format("update {}{} of client {}", op & 0xff'ffff,
                       life > 1 ? fmt::format(" after restart {}", life - 1) : "", writer_of(op));
}

void Updates::on_what_it_read(const Stamp& stamp, const events::WriteAccepted& e,
                              const History& history) {
    if (e.read_version != e.prior_version) {
        context_.ledger.violated(kinds::lost_update, stamp, [&] {
            return fmt::format(
                "{} read version {} of {}, but its write replaced version {}{}", writer_of(e.op),
                e.read_version, context_.name(stamp.process), e.prior_version,
                history.begun
                    ? fmt::format(", so an update of {} is lost", writer_of(history.last_op))
                    : "");
        });
    } else if (history.begun && e.prior_version != history.version) {
        context_.ledger.violated(kinds::version_went_back, stamp, [&] {
            return fmt::format(
                "{} found version {} at resource {}, although {} had already made version {}; this "
                "earlier update is lost",
                whose(e.op), e.prior_version, context_.name(stamp.process), whose(history.last_op),
                history.version);
        });
    }
}

void Updates::once(const Stamp& stamp, const events::WriteAccepted& e) {
    Operation* operation = find(e.op);
    if (!operation) return;
    ++operation->accepted;
    if (operation->accepted > 1) {
        context_.ledger.violated(kinds::update_applied_twice, stamp, [&] {
            return fmt::format("{} took effect twice at resource {}, the second time as version {}",
                               whose(e.op), context_.name(stamp.process), e.version);
        });
    } else if (operation->refused_first) {
        context_.ledger.violated(kinds::refused_then_accepted, stamp, [&] {
            return fmt::format("resource {} first refused {} and later accepted a copy of it",
                               context_.name(stamp.process), whose(e.op));
        });
    }
}

}  // namespace lockstep::properties
