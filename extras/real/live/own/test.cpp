#include "extras/real/live/own/test.hpp"

namespace lockstep::real::live {

bool hits_client(Aim aim) {
    return aim == Aim::Holder || aim == Aim::Client;
}

bool needs_networks(FaultKind fault) {
    return fault == FaultKind::Cut || fault == FaultKind::Delay;
}

std::string name_of(Aim aim) {
    switch (aim) {
        case Aim::Leader:
            return "leader";
        case Aim::Server:
            return "server";
        case Aim::Holder:
            return "holder";
        case Aim::Client:
            return "client";
    }
    return "";
}

std::string name_of(FaultKind fault) {
    switch (fault) {
        case FaultKind::None:
            return "none";
        case FaultKind::Pause:
            return "pause";
        case FaultKind::CrashKill:
            return "crash-kill";
        case FaultKind::Cut:
            return "cut";
        case FaultKind::Delay:
            return "delay";
    }
    return "";
}

}  // namespace lockstep::real::live
