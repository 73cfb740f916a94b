// Draws the faults of a random seed.
#include "core/base/prng.hpp"
#include "extras/real/episodes/fault_player.hpp"
#include "extras/real/verify/run/calm_runs.hpp"
#include "extras/real/verify/search/case_list.hpp"

#include <algorithm>
#include <array>

namespace lockstep::real::verify {
namespace {

bool is_timed(FaultKind kind) {
    return is_only_drawn(kind) || kind == FaultKind::Restart;
}

std::vector<FaultKind> timed_kinds(const Application& application) {
    std::vector<FaultKind> timed = application.kinds;
    std::erase_if(timed, [](FaultKind kind) { return !is_timed(kind); });
    return timed;
}

/// Returns the kind of the seed's first fault: Cut, ClockStep or Restart, if enabled. Only random
/// runs inject these faults at arbitrary times. So consecutive seeds rotate through the kinds, to
/// make sure that each kind is tried.
std::optional<FaultKind> first_kind_of(const Application& application, std::uint64_t seed) {
    const std::vector<FaultKind> timed = timed_kinds(application);
    return timed.empty() ? std::nullopt : std::optional(timed[seed % timed.size()]);
}

class Drawing {
public:
    Drawing(const Application& application, std::size_t servers, std::uint64_t seed)
        : application_(application),
          servers_(servers),
          random_(hash_words(seed, hash_name("application"))) {
        episode_.seed = seed;
        episode_.jitters = true;
    }

    Episode draw(const Observed& first) {
        std::vector<FaultKind> kinds = application_.kinds;
        std::erase_if(kinds, [](FaultKind kind) { return !is_drawn(kind); });
        const std::optional<FaultKind> timed = first_kind_of(application_, episode_.seed);
        const std::uint64_t count = 2 + random_.below(3);
        for (std::uint64_t i = 0; i < count && !first.places.empty(); ++i) {
            const FaultKind kind = i == 0 && timed ? *timed : kinds[random_.below(kinds.size())];
            const Place& place = first.places[random_.below(first.places.size())];
            if (!is_timed(kind))
                add_at(kind, place);
            else if (servers_ > 0)
                add_timed(kind, place.at);
        }
        for (const Route& route : first.routes)
            episode_.choices.routes.push_back(
                static_cast<std::uint8_t>(random_.below(route.listeners)));
        return episode_;
    }

private:
    Duration any_span() {
        constexpr std::array lengths{milliseconds(100), seconds(3), seconds(15),
                                     longest_drawn_span};
        const Duration most = lengths.at(random_.below(lengths.size()));
        return milliseconds(random_.between(most / 10, most).ns / milliseconds(1).ns);
    }
    Duration span() { return std::min(any_span(), application_.calm.longest_pause); }

    /// A jump is no pause, so only --clock-error limits it. The jumps of one machine share that
    /// limit. A seed's first fault lasts until a slow loop has looked, too.
    void draw_jump(sim::Fault& fault) {
        constexpr Duration shortest_full_jump = seconds(10);
        Duration room = application_.clock_error;
        for (const sim::Fault& other : episode_.faults)
            if (other.kind == fault.kind && other.aim.name == fault.aim.name)
                room -= std::max(other.amount, -other.amount);
        fault.duration =
            std::max(any_span(), episode_.has_faults() ? Duration() : shortest_full_jump);
        const std::int64_t thousandths = any_span().ns * 1'000 / longest_drawn_span.ns;
        fault.amount = milliseconds(room.ns / milliseconds(1).ns * thousandths / 1'000);
        if (random_.below(2) == 0) fault.amount = -fault.amount;
    }

    /// Few seeds begin with a jump, so chance must not choose their targets. They take turns: each
    /// command and then a server gets the whole --clock-error forward, and then back.
    void aim_first_jump(sim::Fault& fault, const std::string& server, std::size_t copy) const {
        const std::uint64_t turn = (episode_.seed - 1) / timed_kinds(application_).size();
        const std::size_t copies = application_.copies;
        const std::size_t commands = episode_.clients / copies;
        const std::size_t target = turn % (commands + 1);
        fault.aim.name = target == commands ? server : names_.at(target * copies + copy);
        fault.amount =
            turn / (commands + 1) % 2 == 0 ? application_.clock_error : -application_.clock_error;
    }

    /// A send and its reply mostly have the same number, so either stands for both.
    void add_at(FaultKind kind, const Place& place) {
        const FaultTraits& traits = traits_of(kind);
        const bool at_send = traits.at_send && (place.is_send || !traits.at_receive);
        const bool lasts = kind != FaultKind::LostReply && kind != FaultKind::LostRequest &&
                           kind != FaultKind::Deploy;
        episode_.choices.faults.push_back({kind, place.program,
                                           at_send ? Moment::Send : Moment::Receive, place.number,
                                           lasts ? span() : Duration()});
    }

    void add_timed(FaultKind kind, Duration at) {
        const std::string server = name_of(Party{true, random_.below(servers_)});
        const std::size_t program = random_.below(episode_.clients);
        sim::Fault fault;
        fault.aim = {sim::Aim::By::Process, names_.at(program)};
        if (kind == FaultKind::Cut) {
            fault.kind = sim::FaultKind::Cut;
            fault.peers = {random_.below(2) == 0 ? server : "servers"};
        } else {
            const bool restarts = kind == FaultKind::Restart;
            fault.kind = restarts ? sim::FaultKind::CrashKill : sim::FaultKind::ClockStep;
            if (restarts || random_.below(3) == 0) fault.aim.name = server;
        }
        fault.start = microseconds(at.ns / microseconds(1).ns + random_.between(0, 20'000));
        if (kind == FaultKind::ClockStep) {
            draw_jump(fault);
            if (!episode_.has_faults())
                aim_first_jump(fault, server, program % application_.copies);
            if (fault.amount == Duration()) return;
        } else {
            fault.duration =
                std::min(span(), kind == FaultKind::Cut ? application_.longest_outage : seconds(3));
        }
        episode_.length = std::max(episode_.length, fault.start + fault.duration);
        episode_.faults.push_back(fault);
    }

    const Application& application_;
    const std::size_t servers_;
    Prng random_;
    Episode episode_ = together(application_);
    const std::vector<std::string> names_ =
        program_names(application_.workers(), episode_.clients - application_.workers());
};

}  // namespace

std::optional<FaultKind> kind_of_seed(const Application& application, std::uint64_t seed) {
    const std::optional<FaultKind> kind = first_kind_of(application, seed);
    return kind == FaultKind::Restart ? std::nullopt : kind;
}

Episode drawn_episode(const Application& application, std::size_t servers, const Observed& first,
                      std::uint64_t seed) {
    return Drawing(application, servers, seed).draw(first);
}

}  // namespace lockstep::real::verify
