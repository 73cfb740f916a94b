// The law of plain faults: whatever else a scenario says, a holder that can be stopped for longer
// than its lease fails the default gate without fencing, and passes it with fencing.
#include "core/base/format.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/effort.hpp"
#include "tests/support/rapid.hpp"

#include <string>

namespace lockstep::test::plain_faults {
namespace {

/// RapidCheck's own ranges begin small, but each case costs two gates.
int between(int least, int most) {
    return *rc::gen::resize(rc::kNominalSize, rc::gen::inRange(least, most + 1));
}

std::string draw_workload(int lease) {
    switch (between(0, 6)) {
        case 0:
            return "";
        case 1:
            return fmt::format("workload = {{ hold = \"{}s\" }}\n", between(1, lease * 2));
        case 2:
            return "workload = { hold = \"1ms\", think = \"1s..4s\" }\n";
        case 3:
            return fmt::format("workload = {{ kind = \"election\", hold = \"{}s\" }}\n",
                               between(5, 60));
        case 4:
            return "workload = { kind = \"append\" }\n";
        case 5:
            return "workload = { kind = \"herd\", period = \"2s\" }\n";
        default:
            return "workload = { kind = \"many_locks\" }\n";
    }
}

std::string draw_start() {
    const int from = between(0, 70);
    switch (between(0, 2)) {
        case 0:
            return "";
        case 1:
            return fmt::format(", at = \"{}s\"", from);
        default:
            return fmt::format(", at = \"{}s..{}s\"", from, from + between(1, 20));
    }
}

/// Returns a scenario without `when`, and without the length of its run.
std::string draw_scenario(int lease, int stopped_ms, bool may_delay) {
    const int clients = between(2, 4);
    const int servers = 1 + 2 * between(0, 2);
    const std::string workload = draw_workload(lease);
    const std::string aim =
        *rc::gen::element<std::string>("holder", "holder", "worker-a", "any-client");
    const std::string fault =
        may_delay && between(0, 3) == 0
            ? fmt::format(R"(kind = "delay", direction = "out", extra = "{}ms")", stopped_ms)
            : R"(kind = "pause")";
    return fmt::format(
        "cluster = {{ clients = {}, servers = {} }}\nlease = {{ ttl = \"{}s\" }}\n{}"
        "fault = [{{ {}, aim = \"{}\"{}, for = \"{}ms\" }}]\n",
        clients, servers, lease, workload, fault, aim, draw_start(), stopped_ms);
}

program::Answer gate_of(const std::string& scenario, const std::string& fencing) {
    const program::Folder folder;
    folder.write("mine.toml", scenario);
    const program::Answer answer =
        folder.lockstep_says("gate mine.toml --set resource.fencing=" + fencing +
                             few_or_all(" --corpus 5 --seeds 0 --no-shrink", ""));
    RC_LOG() << scenario << answer.out;
    return answer;
}

}  // namespace

TEST_CASE("plain-faults: a long stop fails without fencing, a short one is called too weak") {
    check_property(
        "the law of plain faults",
        [] {
            const int lease = between(2, 20);
            if (between(0, 3) == 0) {
                // Even just before a renewal, two thirds of the lease are left.
                const auto weak =
                    gate_of(draw_scenario(lease, between(1, lease * 500), false), "none");
                RC_ASSERT(weak.code == 0);
                RC_ASSERT(program::says(weak, "\nwarning "));
                return;
            }
            // The next holder needs a moment to ask, and to read.
            const std::string scenario =
                draw_scenario(lease, between(lease * 1'050 + 500, lease * 4'000), true);
            const auto unfenced = gate_of(scenario, "none");
            RC_ASSERT(unfenced.code == 1);
            RC_ASSERT(program::says(unfenced, "FENCE-2/lost-update"));
            RC_ASSERT(gate_of(scenario, "fenced").code == 0);
        },
        cases_of_law(few_or_all(3, 6)));
}

}  // namespace lockstep::test::plain_faults
