// The files of `lockstepd run --events`, from their writer to the verdict.
#include "core/events/event_lines.hpp"
#include "extras/history/server_events/event_judge.hpp"
#include "extras/history/server_events/event_reader.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"

#include <array>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace lockstep::test::program {
namespace {

/// The events of member 1, which leads alone, and of member 2, which follows.
class TwoServers {
public:
    TwoServers() {
        start(1, LogIndex(1));
        start(2, LogIndex());
        report(1, events::VoteCast{term, NodeId(1)});
        report(1, events::BecameLeader{term, LogIndex(1), 1});
    }

    void start(std::uint32_t member, LogIndex last) {
        lives_.at(member - 1) = {77, NodeId(member), now_, 1};
        events::append_heading(text(member), lives_.at(member - 1));
        const LogIndex base(member == 1 ? 1 : 0);
        const bool voted = member == 1 && last > base;
        report(member, events::Recovered{term, base, last, term, last.value, NodeId(voted)});
        report(member, events::MembersChanged{{}, events::only(NodeId(1)), {}});
    }
    void report(std::uint32_t member, const events::Event& event) {
        wait(microseconds(1));
        events::append_line(text(member), lives_.at(member - 1), now_, 0, event);
    }
    void wait(Duration span) { now_ = now_ + span; }

    void append(std::uint64_t index, bool durable = true) {
        report(1, events::Appended{LogIndex(index), term, index});
        if (durable) report(1, events::LogDurable{LogIndex(index), term});
    }
    /// The entry opens a session of one second, and grants the lock to it.
    void apply_grant(std::uint32_t member, std::uint64_t index) {
        report(member, events::Applied{LogIndex(index), term, index});
        report(member, events::SessionOpened{SessionId(index), {}, seconds(1), NodeId(2)});
        report(member,
               events::Granted{LockId(7), SessionId(index), RequestSeq(1), FencingToken(index)});
    }
    void grant(std::uint64_t index) {
        append(index);
        apply_grant(1, index);
        apply_grant(2, index);
    }
    void expire(std::uint64_t session, std::uint64_t index) {
        append(index);
        report(1, events::ExpiryProposed{SessionId(session), term, LogIndex(index)});
        report(1, events::Applied{LogIndex(index), term, index});
        report(1, events::SessionEnded{SessionId(session), LogIndex(index), term,
                                       events::EndReason::Expired});
    }

    std::string& text(std::uint32_t member) { return texts_.at(member - 1); }
    std::vector<std::string> files() {
        return {folder_.write("n1", text(1)), folder_.write("n2", text(2))};
    }
    /// The codes of the violated properties, or the error.
    std::string objections() {
        const auto verdict = history::judge_events(files());
        if (!verdict) return verdict.error().message;
        std::string codes;
        for (const properties::Report& one : verdict.value().reports)
            if (one.first) codes += std::string(properties::code_of(one.id)) + " ";
        return codes;
    }

    static constexpr Term term{1};

private:
    Folder folder_;
    LocalTime now_{1'000};
    std::array<events::Life, 2> lives_;
    std::array<std::string, 2> texts_;
};

template <std::size_t... kinds>
std::vector<events::Event> one_of_each(std::index_sequence<kinds...> /*all*/) {
    return {events::Event(std::in_place_index<kinds>)...};
}

TEST_CASE("server-events: every field of every kind is read back") {
    const events::Life life{UINT64_MAX, NodeId(3), {5}, 2};
    std::string heading;
    events::append_heading(heading, life);
    std::string written;
    for (const auto& event : one_of_each(std::make_index_sequence<events::event_kinds>()))
        events::append_line(written, life, {9}, 1, event);
    for (std::size_t at = 0; (at = written.find("=0", at)) != std::string::npos;)
        written[++at] = '1';
    const Folder folder;
    const auto file = input::InputFile::open(folder.write("all", heading + written));
    REQUIRE(file);
    CHECK(history::has_server_events(file.value()));
    history::EventReader reader(file.value());
    std::string again;
    while (reader.next()) {
        const history::ServerEvent& read = reader.current();
        events::append_line(again, read.life, read.at, read.group, read.event);
    }
    CHECK_FALSE(reader.error());
    CHECK(again == written);
}

TEST_CASE("server-events: the properties object to each kind of harm, and to nothing else") {
    TwoServers run;
    run.grant(2);
    SECTION("a lease that has run out") {
        run.wait(seconds(1));
        run.expire(2, 3);
        run.grant(4);
        CHECK(run.objections().empty());
        const std::vector<std::string> files = run.files();
        const Answer answer = lockstep_says("check " + files[0] + " " + files[1]);
        CHECK(answer.code == 0);
        CHECK(says(answer, "LOCK-1 LOCK-2 LOCK-3 GRANT-1 QUORUM-1\n  not exercised "));
    }
    SECTION("two holders") {
        run.grant(3);
        CHECK(run.objections() == "LOCK-1 GRANT-1 ");
    }
    SECTION("an early expiry") {
        run.wait(milliseconds(999));
        run.expire(2, 3);
        CHECK(run.objections() == "LOCK-3 ");
    }
    SECTION("only an answered renewal counts") {
        const bool answered = GENERATE(false, true);
        run.wait(milliseconds(500));
        run.report(1, events::RenewalReceived{SessionId(2), SendingNo(1), NodeId(2), Term(1)});
        if (answered)
            run.report(1, events::RenewalAnswered{SessionId(2), SendingNo(1), NodeId(2), Term(1)});
        run.wait(milliseconds(600));
        run.expire(2, 3);
        CHECK(run.objections() == (answered ? "LOCK-3 " : ""));
    }
    SECTION("a grant before its entry is durable") {
        run.wait(seconds(1));
        run.expire(2, 3);
        run.append(4, false);
        run.apply_grant(1, 4);
        CHECK(run.objections() == "QUORUM-1 ");
    }
    SECTION("a restart applies entries again") {
        run.start(1, LogIndex(2));
        run.apply_grant(1, 2);
        CHECK(run.objections().empty());
    }
    SECTION("a restart without a durable entry") {
        run.append(3);
        run.start(1, LogIndex(2));
        CHECK(run.objections() == "RAFT-7 ");
    }
    SECTION("states that differ") {
        run.report(2, events::Applied{LogIndex(2), Term(1), 99});
        CHECK(run.objections() == "RAFT-5 ");
    }
}

TEST_CASE("server-events: a grant counts if a crash has cut the first report of it") {
    TwoServers run;
    run.grant(2);
    run.append(3);
    run.apply_grant(1, 3);
    run.text(1).resize(run.text(1).size() - 5);
    run.start(1, LogIndex(3));
    CHECK(run.objections().empty());
    run.apply_grant(2, 3);
    CHECK(run.objections() == "LOCK-1 GRANT-1 ");
}

TEST_CASE("server-events: damaged and incomplete files are refused") {
    using Case = std::array<std::string, 3>;
    const Case one = GENERATE(
        Case{"lockstep-events 1", "lockstep-events 2", "expected version 1"},
        Case{"cluster=77", "cluster=78", "a second cluster"},
        Case{"groups=1", "groups=0", "differ from the heading"},
        Case{"granted", "grunted", "the name of an event"}, Case{"lock=7", "lock=", "lock=NUMBER"},
        Case{"lock=7", "lock=4294967296", "at most 4294967295"},
        Case{"token=2 .", "token=2 x=1 .", "the end of the line"},
        Case{"state_hash=2 .", "state_hash=2", "the line before is unfinished"},
        Case{"vote=0", "vote=1", "has run before"}, Case{"voters=2", "voters=10", "member 3 votes"},
        Case{"\n2000 1 ", "\n9000000 1 ", "the time goes back"});
    TwoServers run;
    run.grant(2);
    run.text(1).replace(run.text(1).find(one[0]), one[0].size(), one[1]);
    INFO(run.objections());
    CHECK(run.objections().contains(one[2]));
}

}  // namespace
}  // namespace lockstep::test::program
