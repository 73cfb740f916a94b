// Campaigns, observers and stop tokens in a user's test.
#include "tests/support/catch.hpp"
#include "tools/testing/testing.hpp"

#include <chrono>
#include <map>
#include <stop_token>
#include <string>

namespace lockstep::test::own_election {
namespace {

using namespace std::chrono_literals;

struct Record {
    std::map<Token, std::string> values;
    int leaders_seen = 0;
    int losses_told = 0;
};

void lead(Worker& me) {
    const std::string value = me.new_id();
    auto lock = me.locks().campaign("boss", value);
    if (!lock) return;
    me.shared<Record>().values[lock->token()] = value;
    me.sleep(1s);
    if (!lock->stop_token().stop_requested()) return;
    ++me.shared<Record>().losses_told;
    me.check("a stop means a loss", !lock->held());
    me.check("a cancelled wait gets nothing",
             !me.locks().acquire("other", no_limit, lock->stop_token()));
}

}  // namespace

TEST_CASE("testing: an observer sees each leader's own value, and a leader hears of its loss") {
    const auto follow = [highest = no_token](Worker& me) mutable {
        const auto seen = me.locks().observe("boss", highest, 5s);
        if (!seen || seen->token == no_token) return;
        auto& record = me.shared<Record>();
        me.check("leaders are true",
                 seen->token >= highest && seen->value == record.values[seen->token]);
        record.leaders_seen += seen->token > highest ? 1 : 0;
        highest = seen->token;
    };
    const auto runs = Test("chaos")
                          .workers(2, lead)
                          .workers(1, follow)
                          .sometimes("all happens",
                                     [](const State& s) {
                                         return s.shared<Record>().leaders_seen > 2 &&
                                                s.shared<Record>().losses_told > 0;
                                     })
                          .explore(60);
    CHECK_THAT(runs, Holds("leaders are true") && Holds("a stop means a loss") &&
                         Holds("a cancelled wait gets nothing") && Holds("all happens"));
}

}  // namespace lockstep::test::own_election
