#pragma once

#include "core/etcd/keys.hpp"
#include "core/etcd/translator.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::test::etcd_client {

using etcd::Problem;
using etcd::Response;
using Kind = etcd::Request::Kind;
using Verb = holder::Call::Verb;
using Result = holder::Answer::Kind;

inline std::string record_of(const std::string& key) {
    return etcd::record_of("lockstep/", key);
}

/// A translator with an open session of 10 s. The test plays the machine and the servers.
struct Rig {
    explicit Rig(etcd::Settings settings = {.client = "me"}) : translator(std::move(settings)) {
        start({.verb = Verb::OpenSession, .lease = seconds(10)});
        if (last.request.kind == Kind::Login) respond({.login = "first"});
        respond({});
        respond({.lease = 255});
        REQUIRE(ending().kind == Result::Yes);
    }
    /// Unless `sweeps` is set, each sweep finds no record, and the test does not see it.
    void collect() {
        etcd::Traffic traffic = translator.take_traffic(now);
        hang_ups += traffic.hang_ups.size();
        for (etcd::Sending& sending : traffic.sendings) {
            const std::vector<etcd::Range>& ranges = sending.request.ranges;
            if (!sweeps && !ranges.empty() && !ranges[0].page_from.empty()) {
                translator.on_response(sending.id, completed({}), now);
                continue;
            }
            kinds.push_back(sending.request.kind);
            last = sent.emplace_back(std::move(sending));
        }
    }
    holder::CallId start(holder::Call call) {
        call.id = calls = calls.next();
        call.patience = call.wait + seconds(5);
        call.cluster = "7";
        translator.start(std::move(call), now);
        collect();
        return calls;
    }
    holder::CallId acquire(Duration wait = {}, std::string lock = "a") {
        return start({.verb = Verb::Acquire, .lock = std::move(lock), .wait = wait, .key = "k"});
    }
    Response completed(Response response) const {
        if (response.cluster.empty()) response.cluster = "7";
        if (response.revision == 0) response.revision = 50;
        response.entries.push_back({etcd::marker_in("lockstep/"), marker, 2, 0, 2});
        return response;
    }
    void respond(Response response, std::optional<etcd::RequestId> id = {}) {
        translator.on_response(id.value_or(last.id), completed(std::move(response)), now);
        collect();
    }
    etcd::Sending last_of(Kind kind) const {
        const auto found = std::find_if(sent.rbegin(), sent.rend(), [kind](const auto& one) {
            return one.request.kind == kind;
        });
        REQUIRE(found != sent.rend());
        return *found;
    }
    /// Of the last Create.
    std::string key() const { return last_of(Kind::Create).request.puts.at(0).key; }
    /// The response to a Create or Read that shows this key and its record, with the token 40.
    /// `rest` may have older records, newest first.
    void show(const std::string& key, bool is_first, Response rest = {}) {
        rest.has_created = true;
        rest.entries.insert(rest.entries.begin(),
                            {{key, "", 40, key_lease, 40}, {record_of(key), "10000", 40, 0, 40}});
        if (!is_first) rest.entries.push_back({"lockstep/a/other", "", 30, 9});
        respond(std::move(rest));
    }
    /// Returns the key of a granted lock.
    std::string take(const std::string& lock = "a") {
        acquire({}, lock);
        show(key(), true);
        REQUIRE(ending().kind == Result::Yes);
        return key();
    }
    void pass(Duration time) {
        now = now + time;
        translator.tick(now);
        collect();
    }
    holder::Answer ending() {
        std::optional<etcd::Ending> ending = translator.next_ending();
        return ending ? ending->answer : holder::Answer{.session = "no ending"};
    }
    bool has_ending() { return translator.next_ending().has_value(); }

    etcd::Translator translator;
    LocalTime now{1'000'000'000'000};
    holder::CallId calls;
    std::string marker = "ours";
    etcd::LeaseId key_lease = 255;
    bool sweeps = false;
    etcd::Sending last;
    std::vector<etcd::Sending> sent;
    std::vector<Kind> kinds;
    std::size_t hang_ups = 0;
};

}  // namespace lockstep::test::etcd_client
