// The law of all advice: a holder that is cut off, and not paused, stops before the next one
// starts, at the given drift and round trip. If its client cannot, the answer begins with that.
//
// The law is stated with what each client does, and uses no code of the advice.
#include "core/base/format.hpp"
#include "tests/extras/advisor/drawn_question.hpp"
#include "tests/support/catch.hpp"

#include <nlohmann/json.hpp>

#include <cmath>
#include <limits>
#include <optional>
#include <regex>
#include <sstream>
#include <string>
#include <vector>

namespace lockstep::test::one_holder {
namespace {

using drawn_question::drawn_between;
using drawn_question::one_in;
using drawn_question::one_of;
using lease_program::Advice;
using lease_program::Cases;
using nlohmann::json;

/// In seconds.
struct Times {
    double lease = 0;
    double deadline = 0;
    double renewal = 0;
};

Times times_of(const json& result) {
    const json& setting = result.at("setting");
    return {setting.at("lease_s"), setting.at("deadline_s"), setting.at("renew_s")};
}

/// The service stores the holder's last renewal at the time 0. Its answer arrives, and nothing
/// else.
struct CutOff {
    std::string client;
    bool releases = false;
    double drift = 0;
    double round_trip = 0;

    bool is_client_go() const { return client == "kubernetes" || client == "openshift"; }
    /// True if the library has no deadline, or derives it from the lease.
    bool is_fixed(const Times& t) const {
        return client == "lockstep" || (!is_client_go() && client != "patroni" &&
                                        client != "embedded" && t.deadline >= t.lease);
    }

    double stops_at(const Times& t) const {
        const auto waits = [this](double on_its_clock) { return on_its_clock / (1 - drift); };
        if (is_client_go() || client == "patroni")
            return std::min(round_trip, t.deadline) + waits(t.renewal) + waits(t.deadline) +
                   (releases ? waits(t.deadline) : 0);
        // These count from the sending, which was before the time 0. So does a program's timer.
        if (!is_fixed(t) || client == "lockstep" || client == "dynamodb") return waits(t.deadline);
        if (client == "etcd") return round_trip + waits(t.lease + 1);
        return std::numeric_limits<double>::infinity();
    }

    double next_starts_at(const Times& t) const {
        if (client == "consul") return 2 * t.lease + 15;
        // Candidates cannot tell the renewals of one second apart, and may count from the first.
        double first = 0;
        while (is_client_go() && first - t.renewal > -1 + 1e-9) first -= t.renewal;
        return first + t.lease;
    }

    double room_for_reply(const Times& t) const {
        return next_starts_at(t) - CutOff{client, releases, drift}.stops_at(t);
    }

    bool has_one_holder(const Times& t) const { return stops_at(t) <= next_starts_at(t) + 1e-9; }
};

/// Returns the advised setting, and each other one that the answer names without ruling it out.
std::vector<Times> offered_by(const Advice& advice) {
    std::vector<Times> all;
    if (advice.report.value("keep_now", false) || advice.report.contains("chosen"))
        all.push_back(times_of(advice.advised()));
    static const std::regex setting(R"(([\d.]+)/([\d.]+)/([\d.]+) s)");
    static const std::regex other(
        "not safe|ruled out|no room|<- now|Your current|with --preset|^ {13}");
    std::istringstream lines(advice.report.value("answer", ""));
    std::smatch found;
    for (std::string line; std::getline(lines, line);)
        if (!std::regex_search(line, other) && std::regex_search(line, found, setting))
            all.push_back({std::stod(found[1]), std::stod(found[2]), std::stod(found[3])});
    static const std::regex yaml(
        R"(Duration: (\d+)s\s+renewDeadline: (\d+)(m?)s\s+retryPeriod: (\d+)(m?)s)");
    if (std::regex_search(advice.screen, found, yaml))
        all.push_back({std::stod(found[1]), std::stod(found[2]) / (found[3] == "m" ? 1'000 : 1),
                       std::stod(found[4]) / (found[5] == "m" ? 1'000 : 1)});
    return all;
}

std::optional<double> assumed_reply(const Advice& advice) {
    const std::string answer = advice.report.value("answer", "");
    std::smatch found;
    if (!std::regex_search(answer, found, std::regex(R"(a reply may take ([\d.]+) s)")))
        return std::nullopt;
    return std::stod(found[1]);
}

void check_law(const Advice& advice, const CutOff& cut) {
    RC_LOG() << advice.report.value("answer", "") << "\n";
    const std::vector<Times> offered = offered_by(advice);
    // A release may be stored long before its answer arrives, whatever the times are.
    RC_ASSERT(advice.screen.starts_with("Two holders are possible with ReleaseOnCancel") ==
              cut.releases);
    const bool admits = !cut.releases && advice.screen.starts_with("Two holders are possible");
    for (const Times& times : offered) {
        RC_LOG() << times.lease << "/" << times.deadline << "/" << times.renewal << "\n";
        RC_ASSERT(cut.has_one_holder(times) || (admits && cut.is_fixed(times)));
        // client-go's default, 15/10/2 s, leaves 3 s. A drift may take 50 ms of that.
        if (cut.is_client_go()) RC_ASSERT(cut.room_for_reply(times) >= 2.95 - 1e-9);
    }
    if (const auto assumed = assumed_reply(advice);
        assumed && (advice.keeps() || advice.report.contains("chosen")))
        RC_ASSERT(cut.room_for_reply(offered.front()) >= *assumed - 1e-9);
    if (!admits || !advice.report.contains("chosen")) return;
    const Times& advised = offered.front();
    RC_ASSERT(!cut.has_one_holder(advised));
    // The drift that it names is the largest that the client bears.
    std::smatch found;
    CutOff borne = cut;
    borne.drift = 0;
    if (std::regex_search(advice.screen, found, std::regex(R"(bears a drift of ([\d.]+)%)"))) {
        borne.drift = std::stod(found[1]) / 100;
        RC_ASSERT(borne.has_one_holder(advised));
        borne.drift += 1e-5;
    } else {
        RC_ASSERT(advice.says("bears no drift"));
    }
    RC_ASSERT(!borne.has_one_holder(advised));
}

std::string drawn_leases() {
    const double lease = std::ceil(drawn_between(4, 400));
    return one_of<std::string>({fmt::format("{}s", lease),
                                fmt::format("{}s,{}s,{}s", lease, lease * 2, lease * 5),
                                fmt::format("{}s..{}s", lease, lease * 4)});
}

void check_drawn_question(const std::string& preset) {
    CutOff cut{preset, preset == "openshift"};
    std::string options = fmt::format("--preset {} --span 1h --pauses '1/day x {}s'", preset,
                                      drawn_between(0.5, 400));
    if (one_in(4)) {
        const bool can_emit = preset == "kubernetes" || preset == "etcd" || preset == "lockstep";
        if (!can_emit || one_in(3)) cut = {one_of<std::string>({"kubernetes", "etcd", "lockstep"})};
        cut.releases = preset == "openshift" && cut.is_client_go();
        options += " --emit " + cut.client;
    } else if (preset == "kubernetes" && one_in(3)) {
        cut.releases = true;
        options += " --release-on-cancel";
    }
    if (!one_in(4)) {
        const double percent = drawn_between(one_in(2) ? 0.01 : 2, 40);
        cut.drift = percent / 100;
        options += fmt::format(" --drift {}%", percent);
    }
    if (one_in(2)) {
        cut.round_trip = drawn_between(0.01, 6);
        options += fmt::format(" --rtt {}s", cut.round_trip);
    }
    if (one_in(2)) options += " --lease " + drawn_leases();
    if (one_in(4)) options += fmt::format(" --renew {}s", one_of<int>({1, 2, 5}));
    if (!cut.is_client_go() && cut.client != "patroni" && one_in(4))
        options += fmt::format(" --deadline lease*{}", one_of<double>({0.55, 0.7}));
    else if (one_in(3) && cut.client == preset) {
        const double lease = std::ceil(drawn_between(20, 400));
        options += one_in(2) || preset == "lockstep"
                       ? fmt::format(" --now {}s", lease)
                       : fmt::format(" --now {}s/{}s/2s", lease,
                                     std::floor(lease * drawn_between(0.3, 0.97)));
    }
    const std::string want =
        one_in(4) ? fmt::format(" --want 'crash takeover p99 < {}s'", drawn_between(5, 100)) : "";
    const Cases in;
    RC_LOG() << "lockstep lease " << options << want << "\n";
    const Advice advice = in.lease(options + want);
    RC_PRE(advice.code != 2);  // the system refuses these times
    check_law(advice, cut);
    const program::Answer stored =
        in.lockstep_says("lease --from report.json --loss-cost 2s --json again.json");
    check_law(
        {stored.code, lease_program::words_of(stored.out), json::parse(in.read("again.json"))},
        cut);
}

int exit_code_with_slow_reply(const Cases& in, const Times& times) {
    return in
        .lockstep_says(fmt::format(
            "explore slow-reply.toml --seeds 70 -j1 --no-out --no-shrink --set lease.ttl={}s "
            "--set service_settings.renew_deadline={}s --set lease.renew_every={}s",
            times.lease, times.deadline, times.renewal))
        .code;
}

}  // namespace

TEST_CASE("one-holder: a cut-off holder stops before the next one starts") {
    const std::string preset =
        GENERATE("lockstep", "embedded", "kubernetes", "openshift", "patroni", "etcd", "consul",
                 "zookeeper", "zookeeper-least", "dynamodb", "redisson");
    rc::detail::TestParams params = cases_of_law(few_or_all(2, 12));
    for (const char c : preset) params.seed = params.seed * 31 + static_cast<unsigned char>(c);
    check_property("one-holder " + preset, [&preset] { check_drawn_question(preset); }, params);
}

TEST_CASE("one-holder: the embedded client's deadline allows for the drift") {
    const Advice advice = Cases().lease(
        "--pauses '1/day x 2s' --partitions '1/week x 30s' --lease 10s,20s --renew lease/3 "
        "--preset embedded --drift 5%");
    CHECK(advice.says("Use a lease of 20 s, a deadline of 18.9 s"));
    CHECK(advice.says("set its drift_bound to 5%"));
    CHECK(advice.figure(20, "double belief") == 0);
}

TEST_CASE("one-holder: the advice for Kubernetes survives the slow reply that its default does") {
    const Cases in;
    const Times times = times_of(in.lease("--pauses '1/day x 14s' --emit kubernetes").advised());
    CHECK(exit_code_with_slow_reply(in, times) == 0);
    CHECK(exit_code_with_slow_reply(in, {21, 18, 2}) == 1);
}

TEST_CASE("one-holder: the reply that the answer assumes has room at the given drift") {
    const auto [options, drift, reply] = GENERATE(table<std::string, double, double>({
        {"--pauses '1/day x 14s' --drift 20%", 0.2, 3},
        {"--pauses '1/day x 6s' --drift 10%", 0.1, 3},
        {"--pauses '1/day x 6s' --drift 10% --now 15s/10s/2s", 0.1, 3},
        {"--pauses '1/day x 60s' --drift 10% --now 30s/16s/2s", 0.1, 10},
        {"--pauses '1/day x 6s' --drift 100ppm --now 15s/10s/2s", 1e-4, 2.99},
    }));
    const Advice advice = Cases().lease("--preset kubernetes --span 1d " + options);
    REQUIRE(assumed_reply(advice) == reply);
    CHECK(CutOff{"kubernetes", false, drift, reply}.has_one_holder(times_of(advice.advised())));
    CHECK(advice.keeps() == (reply < 3));
    if (advice.keeps()) CHECK_FALSE(advice.says("too little room"));
}

TEST_CASE("one-holder: a deadline that fixes the room is kept, and the answer names the room") {
    CHECK(Cases()
              .lease("--pauses '1/day x 9s' --emit kubernetes --lease 15s,16s --renew 2s "
                     "--deadline lease-3s --drift 1%")
              .says("A reply that takes over 0.8"));
}

TEST_CASE("one-holder: --emit keeps the deadline of the program's own timer") {
    const std::string options =
        GENERATE("--emit etcd --drift 5%", "--emit etcd", "--emit lockstep --drift 30%",
                 "--preset kubernetes --emit etcd --lease 45s",
                 "--preset embedded --emit lockstep --lease 30s,40s --drift 30%");
    const Advice advice =
        Cases().lease("--pauses '1/day x 9s' --span 1d --deadline lease*0.6 " + options);
    const Times times = times_of(advice.advised());
    CHECK(std::abs(times.deadline - 0.6 * times.lease) < 1e-6);
    CHECK_FALSE(advice.says("Two holders are possible"));
    CHECK(advice.says(fmt::format("Your own timer must stop the work {:g} s", times.deadline)));
}

TEST_CASE("one-holder: the advised lease is longer than the program's own timer") {
    const std::string system = GENERATE("--preset redisson", "--preset etcd", "--preset consul",
                                        "--preset zookeeper", "--emit etcd");
    const std::string question = "--pauses '1/day x 2s' --span 5d --deadline 10s " + system;
    const Advice advice = Cases().lease(question);
    CHECK(times_of(advice.advised()).deadline == 10);
    CHECK(advice.lease_s() > 10);
    CHECK_FALSE(advice.says("Two holders are possible"));
    program::refuses("lease --lease 10s " + question, "its whole lease of 10 s");
}

TEST_CASE("one-holder: the answer names only deadlines that exist, and options that were given") {
    const Cases in;
    const std::string pauses = "--pauses '1/day x 9s' --span 1d ";
    for (const char* preset : {"redisson", "consul", "zookeeper"})
        CHECK_FALSE(in.lease(pauses + "--preset " + preset).says("a deadline of"));
    CHECK_FALSE(in.lease(pauses + "--now 21s/18s/2s --emit kubernetes").says("your round trips"));
    CHECK(program::says(
        in.lockstep_says("lease " + pauses + "--lease 20s --deadline 19.9s --drift 5%"),
        "with this --drift, a cut-off holder"));
    CHECK(in.lease(pauses + "--drift 7.5% -v").says("drift 7.5%"));
}

TEST_CASE("one-holder: a current or stored setting with less room is not advised") {
    const Cases in;
    const std::string question = "--pauses '1/day x 14s' --emit kubernetes ";
    const Advice today = in.lease(question + "--now 21s/18s/2s");
    CHECK_FALSE(today.keeps());
    CHECK(today.says("21/18/2 s, has too little room"));
    CHECK(in.lease(question + "--deadline 18s").lease_s() >= 23);
    // A report of 0.10.0 has this deadline, although its command does not give it.
    json old = in.lease(question + "--lease 21s --deadline 18s --renew 2s").report;
    CHECK(in.lockstep_says("lease --from report.json --emit kubernetes").code == 0);
    old["command"] = "lockstep lease " + question;
    in.write("old.json", old.dump());
    const program::Answer stored = in.lockstep_says("lease --from old.json --emit kubernetes");
    CHECK(stored.code == 3);
    CHECK_FALSE(program::says(stored, "renewDeadline: 18s"));
}

TEST_CASE("one-holder: the answer begins with a fixed deadline that is too late") {
    const auto [options, words] = GENERATE(table<std::string, std::string>({
        {"--drift 30%",
         "at a drift of 30%: the deadline of Lockstep's clients is fixed, and bears a drift of "
         "21%"},
        {"--drift 5% --lease 1000s",
         "at a drift of 5%: the deadline of Lockstep's clients is fixed, and bears a drift of 2% "
         "with a lease of 1000 s. None of these"},
        {"--preset dynamodb --drift 0.02%",
         "at a drift of 0.02%: the deadline of amazon-dynamodb-lock-client is fixed, and bears a "
         "drift of 0%"},
        {"--preset openshift --rtt 100ms..2s",
         "with ReleaseOnCancel, with any lease: a leader that gives up works beside the next one "
         "until its release is answered, for up to 2 s"},
        {"--preset kubernetes --release-on-cancel", "with ReleaseOnCancel"},
        {"--preset redisson", "with any lease: Redisson has no deadline, and bears no drift"},
        {"--emit etcd", "with any lease: clientv3/concurrency stops too late, and bears no drift"},
    }));
    const Advice advice = Cases().lease("--pauses '1/day x 2s' " + options);
    CHECK(advice.screen.starts_with("Two holders are possible " + words));
}

TEST_CASE("one-holder: leases for which the fixed deadline is too late are ruled out") {
    const Cases in;
    const Advice advice = in.lease("--pauses '1/day x 400s' --drift 5%");
    CHECK(advice.lease_s() <= 250);
    CHECK(advice.says("Leases from 251 s on are ruled out"));
    CHECK(program::says(in.lockstep_says("lease --pauses '1/day x 9s' --drift 5% --renew 200s"),
                        "--drift"));
}

TEST_CASE("one-holder: --emit offers ReleaseOnCancel only if the release has time") {
    const auto offers = [](const std::string& options) {
        return Cases()
            .lease("--pauses '1/day x 2s' --emit kubernetes --lease 100s --renew 2s -v " + options)
            .says("You may turn it on");
    };
    CHECK(offers("--deadline 47s"));
    CHECK_FALSE(offers("--deadline 48s"));
    CHECK_FALSE(offers("--deadline 47s --drift 5%"));
}

TEST_CASE("one-holder: options read percentages as scenario files do") {
    const Cases in;
    const std::string lease = "--pauses '1/day x 2s' --lease 20s --drift ";
    CHECK(in.lease(lease + "0.5%").report.at("drift_ppm") == 5'000);
    CHECK(in.lease(lease + "0.02%").report.at("drift_ppm") == 200);
    for (const char* wrong : {"0.5", "0.00001%", "=-1%", "100%", "1e-2%"})
        CHECK(program::says(
            in.lockstep_says(fmt::format("lease --drift{}{}", *wrong == '=' ? "" : " ", wrong)),
            "is not a clock drift"));
    const std::string gate = "gate calm --corpus 0 --seeds 1 --jobs 1 --twice ";
    CHECK(in.lockstep_says(gate + "5000ppm").code != 2);
    CHECK(in.lockstep_says(gate + "1e1%").code == 2);
}

}  // namespace lockstep::test::one_holder
