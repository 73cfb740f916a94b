#include "scenarios/services/lockstepd/caller.hpp"

#include "scenarios/services/lockstepd/messages.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace lockstep::services::lockstepd {

Text Caller::write(const Call& call) {
    return text_of(call, call.lock ? scene_.settings.locks[call.lock.value - 1] : "",
                   process_.prng());
}

sim::ProcessId Caller::any_server() {
    const std::vector<raft::Member>& members = scene_.groups[0].known.members;
    return members[process_.prng().below(members.size())].id;
}

Answer Caller::call(const Call& call, Duration patience) {
    return this->call(call, write(call), patience);
}

Answer Caller::call(const Call& call, Text text, Duration patience) {
    if (!home_) home_ = any_server();
    const bool strays =
        home_works_ && process_.now() >= stays_until_ && process_.prng().below(4) == 0;
    const sim::ProcessId server = strays ? any_server() : home_;
    const node::CallId id = scene_.audit.sent(process_.id(), call);
    const LocalTime sent = process_.now();
    const sim::SimTime truly_sent = process_.true_now();
    Pending& pending = pending_.emplace(id, Pending{server, call.verb}).first->second;
    process_.send_value(server, HttpRequest{id, call.verb, std::move(text)});
    while (!pending.answer && process_.wait_until(answered_, sent + patience)) {
    }
    if (!pending.answer) hang_up({server, id});
    Answer answer = std::move(pending.answer).value_or(Answer());
    pending_.erase(id);
    answer.sent = sent;
    scene_.evidence.on_answer(process_.id(), call, answer, truly_sent);
    // A caller that hangs up before an answer is due learns nothing about the server.
    if (answer.status != 0 || patience >= call.wait + scene_.times.request) learn(server, answer);
    return answer;
}

Caller::Posted Caller::post(const Call& call) {
    return post(call, write(call));
}

Caller::Posted Caller::post(const Call& call, Text text) {
    const sim::ProcessId server = home_ && call.verb != Verb::Acquire ? home_ : any_server();
    const node::CallId id = scene_.audit.sent(process_.id(), call);
    process_.send_value(server, HttpRequest{id, call.verb, std::move(text)});
    return {server, id};
}

void Caller::post(const Call& call, std::function<void(const Answer&)> answered) {
    awaited_.emplace(post(call).id, Awaited{call.verb, std::move(answered)});
}

void Caller::hang_up(Posted call) {
    process_.send_value(call.server, HangUp{call.id});
}

void Caller::learn(sim::ProcessId server, const Answer& answer) {
    home_works_ = !answer.failed();
    if (answer.ok() || answer.status == 409) home_ = server;
    if (!answer.failed()) return;
    // Another fiber's success must not send the repeat to a dead server again.
    if (server != home_) {
        stays_until_ = process_.now() + scene_.settings.slack;
        return;
    }
    const std::vector<NodeId>& voters = scene_.groups[0].directory.servers;
    const auto next = std::ranges::upper_bound(voters, home_);
    home_ = next == voters.end() ? voters.front() : *next;
}

bool Caller::on_message(sim::Envelope& message) {
    if (!message.payload.holds<HttpResponse>()) return false;
    const auto& response = message.payload.get<HttpResponse>();
    if (const auto awaited = awaited_.extract(response.id)) {
        const Awaited& call = awaited.mapped();
        call.answered(scene_.answers.read(call.verb, response.status, response.body));
        return true;
    }
    const auto found = pending_.find(response.id);
    if (found == pending_.end()) return false;
    Pending& pending = found->second;
    if (!pending.answer)
        pending.answer = scene_.answers.read(pending.verb, response.status, response.body);
    answered_.notify_all();
    return true;
}

void Caller::on_reset(sim::ProcessId peer) {
    for (auto& [id, pending] : pending_)
        if (pending.server == peer && !pending.answer) pending.answer.emplace();
    answered_.notify_all();
}

}  // namespace lockstep::services::lockstepd
