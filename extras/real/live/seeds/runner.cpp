#include "extras/real/live/seeds/runner.hpp"

#include "harness/explore/stop_signals.hpp"

#include <tuple>

namespace lockstep::real::live {
namespace {

struct Measures {
    Duration lease, hand_over, patience;
    bool outlives_connection = false;
};

auto members_of(Measures& one) {
    auto& [lease, hand_over, patience, outlives_connection] = one;
    return std::tie(lease, hand_over, patience, outlives_connection);
}

}  // namespace

Result<void> survey(Subject& subject, const Workers& workers) {
    const auto measure = [&](const EpisodeFiles& files) {
        Subject tested = subject;
        tested.setup.store = workers.store();
        const Setup setup = surveyed(tested, files).setup;
        return lockstep::packed(
            Measures{setup.lease, setup.hand_over, setup.patience, setup.outlives_connection});
    };
    const auto measures = workers.call_apart(measure, {}).packed;
    if (harness::StopSignals::caught()) return Error{"interrupted", {}};
    if (!measures)
        return Error{
            "the first run, which measures the lease, did not end in time; raise --watchdog", {}};
    if (!*measures) return measures->error();
    const auto [lease, hand_over, patience, outlives_connection] =
        lockstep::unpacked<Measures>(measures->value());
    subject.setup.outlives_connection = outlives_connection;
    subject.setup.lease = lease;
    subject.setup.hand_over = hand_over;
    subject.setup.patience = patience;
    return {};
}

}  // namespace lockstep::real::live
