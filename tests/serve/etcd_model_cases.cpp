// Sends the same seeded requests to the model of etcd and to real servers, and compares the
// responses. etcd_faults_test.py starts the servers.
#include "core/base/prng.hpp"
#include "core/etcd/gateway.hpp"
#include "extras/models/etcd/api.hpp"
#include "serve/client/destination.hpp"
#include "serve/common/http_client.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::test::etcd_comparison {
namespace {

namespace model = models::etcd_model;
using Kind = etcd::Request::Kind;

constexpr Duration election_timeout = seconds(1);  // etcd's default

/// Requests and responses have the model's leases and revisions. This maps them to the real ones.
class Pair {
public:
    explicit Pair(std::uint64_t seed)
        : prng_(seed), prefix_("seed-" + std::to_string(seed) + "/") {}

    void step() {
        const etcd::Request request = draw();
        const model::GatewayCall call(etcd::text_of(request, ""), election_timeout);
        REQUIRE(call.complaint().empty());
        INFO(kv::to_string(call.transaction()));
        std::vector<kv::Change> changes;
        const kv::Result result = table_.execute(call.transaction(), {}, changes);
        const model::GatewayAnswer text =
            call.text_of(call.response_to({0, result, 0, false, {}, Term(1)}, {}));
        const etcd::Response ours = etcd::read_response(request, text.status, text.body);
        const etcd::Response real = ask_real(request);
        REQUIRE(ours.problem == real.problem);
        seen.emplace(request.kind, real.problem == etcd::Problem::None &&
                                       (real.has_lease || real.has_created || !real.keys.empty()));
        if (real.problem != etcd::Problem::None) return;
        if (request.kind == Kind::Grant) on_grant(ours, real, result);
        if (request.kind == Kind::KeepAlive) CHECK(ours.has_lease == real.has_lease);
        if (!request.puts.empty()) CHECK(ours.has_created == real.has_created);
        if (!request.puts.empty() && ours.has_created) revisions_[ours.revision] = real.revision;
        CHECK(std::ranges::is_permutation(ours.keys, real.keys));
        compare_entries(ours.entries, real.entries);
        const bool changes_keys = std::ranges::any_of(changes, [](const kv::Change& change) {
            return !change.item.key.starts_with("lease/");
        });
        if (!request.is_linearizable() && request.kind != Kind::Revoke) return;
        if (last_revision_ != 0) CHECK(real.revision == last_revision_ + (changes_keys ? 1 : 0));
        last_revision_ = real.revision;
    }

    /// The kinds of request that were sent, each with whether it found or made something.
    std::set<std::pair<Kind, bool>> seen;

private:
    template <class Map>
    auto any_of(const Map& map) {
        return std::next(map.begin(), static_cast<std::ptrdiff_t>(prng_.below(map.size())))->first;
    }

    etcd::Request draw() {
        constexpr std::array kinds{Kind::Grant,  Kind::KeepAlive, Kind::ListKeys, Kind::Revoke,
                                   Kind::Create, Kind::Create,    Kind::Create,   Kind::Create,
                                   Kind::Read,   Kind::Read,      Kind::Get,      Kind::Delete,
                                   Kind::Attach, Kind::Attach};
        constexpr std::array queues{"a/", "a%2Fb/", "a0/"};
        const std::string queue = prefix_ + queues.at(prng_.below(queues.size()));
        const auto key = [&] { return queue + std::to_string(prng_.below(6)); };
        etcd::Request request{.kind = leases_.empty() ? Kind::Grant
                                                      : kinds.at(prng_.below(kinds.size()))};
        if (!leases_.empty()) request.lease = any_of(leases_);
        request.seconds = static_cast<std::int64_t>(600 + prng_.below(100));
        request.key = key();
        request.marker = key();
        etcd::Range range{queue, prng_.below(2) == 0, 1 + prng_.below(3)};
        if (request.kind == Kind::Delete) {
            const std::set<std::string> keys{key(), key()};
            request.keys = {keys.begin(), keys.end()};
            if (prng_.below(2) == 0) request.marker.clear();
            return request;
        }
        if (request.kind == Kind::Read) {
            if (!revisions_.empty() && prng_.below(2) == 0) range.created_by = any_of(revisions_);
            if (prng_.below(4) == 0) range.page_from = key();
            if (prng_.below(4) == 0) request.marker.clear();
        } else if (request.kind == Kind::Create || request.kind == Kind::Attach) {
            etcd::Put put{request.key, "", request.lease};
            for (std::uint64_t left = prng_.below(6); left > 0; --left)
                put.value += static_cast<char>(prng_.below(256));
            const auto old = table_.records().find(put.key);
            if (request.kind == Kind::Attach && old != table_.records().end()) {
                put.value = old->second.value;
                put.if_modified =
                    prng_.below(2) == 0 ? std::optional(old->second.created) : std::nullopt;
            }
            request.puts = {put};
            if (prng_.below(4) == 0) request.puts.push_back({prefix_ + "record", "1"});
        }
        request.ranges = {range};
        request.gets = {key()};
        return request;
    }

    void on_grant(const etcd::Response& ours, const etcd::Response& real,
                  const kv::Result& result) {
        if (leases_.size() > 4) {  // so that most requests meet a live lease
            const auto is_dead = [this](const auto& lease) {
                return !table_.records().contains(model::record_of(lease.first));
            };
            std::erase_if(leases_, is_dead);
        }
        leases_[ours.lease] = real.lease;
        CHECK(granted_ttl() == result.items.front().record.ttl);
    }

    void compare_entries(const std::vector<etcd::Entry>& ours,
                         const std::vector<etcd::Entry>& real) {
        REQUIRE(ours.size() == real.size());
        for (std::size_t place = 0; place < ours.size(); ++place) {
            CHECK(ours[place].key == real[place].key);
            CHECK(ours[place].value == real[place].value);
            CHECK(revisions_.at(ours[place].created) == real[place].created);
            CHECK(revisions_.at(ours[place].modified) == real[place].modified);
            CHECK(leases_.at(ours[place].lease) == real[place].lease);
        }
    }

public:
    etcd::Response ask_real(etcd::Request request) {
        if (request.lease != 0) request.lease = leases_.at(request.lease);
        for (etcd::Range& range : request.ranges)
            if (range.created_by != 0) range.created_by = revisions_.at(range.created_by);
        for (etcd::Put& put : request.puts) {
            if (put.lease != 0) put.lease = leases_.at(put.lease);
            if (const etcd::Revision ours = put.if_modified.value_or(0); ours != 0)
                put.if_modified = revisions_.at(ours);
        }
        const etcd::RequestText text = etcd::text_of(request, "");
        const serve::HttpAnswer answer = http_.call(
            servers_.at(prng_.below(servers_.size())),
            {.method = "POST", .target = text.target, .body = text.body, .headers = text.headers});
        body_ = answer.body;
        return etcd::read_response(request, answer.status, answer.body);
    }
    /// In the last response.
    Duration granted_ttl() const {
        return seconds(std::stoll(body_.substr(body_.find(R"("TTL":")") + 7)));
    }

private:
    Prng prng_;
    const std::string prefix_;
    const std::vector<std::string> servers_ =
        serve::destination_of(secure_getenv("LOCKSTEP_SERVER"), {}, {}).value().servers;
    serve::HttpClient http_ = serve::HttpClient::open({}).value();
    kv::Table table_;
    std::map<etcd::LeaseId, etcd::LeaseId> leases_;
    std::map<etcd::Revision, etcd::Revision> revisions_;  ///< that have written a key
    etcd::Revision last_revision_ = 0;
    std::string body_;
};

}  // namespace

TEST_CASE("the same requests get the same responses") {
    Pair pair(GENERATE(1U, 2U, 3U, 4U));
    for (int count = 0; count < 500; ++count) pair.step();
    for (const Kind kind : {Kind::KeepAlive, Kind::ListKeys, Kind::Create})
        CHECK((pair.seen.contains({kind, true}) && pair.seen.contains({kind, false})));
}

TEST_CASE("a short lease gets the same minimum") {
    Pair pair(5);
    for (const std::int64_t asked : {1, 2, 3}) {
        pair.ask_real({.kind = Kind::Grant, .seconds = asked});
        CHECK(pair.granted_ttl() == model::granted_ttl(seconds(asked), election_timeout));
    }
}

}  // namespace lockstep::test::etcd_comparison
