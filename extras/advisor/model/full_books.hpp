#pragma once

#include "extras/advisor/model/raw_result.hpp"
#include "harness/run.hpp"

#include <optional>
#include <vector>

namespace lockstep::advisor {

/// Counts what happened in one run of the whole cluster, from the events of the run.
class FullBooks {
public:
    FullBooks(const harness::Outcome& run, sim::SimTime begins, RawResult& raw, Bin& bin)
        : run_(run), begins_(begins), raw_(raw), bin_(bin), clients_(run.process_names.size()) {}
    void keep();

private:
    struct Client {
        bool up = true;
        bool holds = false;    ///< it learned of a grant, and not yet of a loss
        bool in_time = false;  ///< its deadline has not passed
        bool losing = false;   ///< its last loss is still in progress
        std::size_t loss = 0;  ///< position of that loss in RawResult::losses
        int pauses = 0;
        SessionId session;
        SessionId held_by;
    };

    void touch(sim::SimTime at);
    Loss& losing(Client& client, sim::SimTime at);
    Client& client(sim::ProcessId process) { return clients_[process.value - 1]; }
    void hear(const harness::LoggedEvent& logged, const events::Event& event);
    void hear(const harness::LoggedEvent& logged, const sim::WorldEvent& event);
    void ended(const events::SessionEnded& ended, sim::SimTime at);

    const harness::Outcome& run_;
    const sim::SimTime begins_;
    RawResult& raw_;
    Bin& bin_;
    std::vector<Client> clients_;  ///< by process, including servers
    bool started_ = false;
    sim::SimTime touched_{};
    std::optional<sim::SimTime> crashed_;
};

}  // namespace lockstep::advisor
