#include "harness/server_naming.hpp"

#include "core/base/format.hpp"
#include "scenarios/format/scenario_values.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

namespace lockstep::harness {
namespace {

using NameList = std::vector<std::string>;

class Renaming {
public:
    Renaming(NameList before, NameList after)
        : before_(std::move(before)), after_(std::move(after)) {}

    void operator()(std::string& name) const {
        const std::size_t bare = name.starts_with('!') ? 1 : 0;
        const auto found = std::ranges::find(before_, name.substr(bare));
        if (found != before_.end())
            name.replace(bare, std::string::npos,
                         after_[static_cast<std::size_t>(found - before_.begin())]);
    }
    void operator()(sim::Fault& fault) const {
        (*this)(fault.aim.name);
        for (std::string& peer : fault.peers) (*this)(peer);
        if (fault.trigger && fault.trigger->where) (*this)(fault.trigger->where->name);
    }

private:
    NameList before_;
    NameList after_;
};

}  // namespace

NameList server_names(const world::ServiceFace& face, std::size_t count) {
    NameList names;
    const std::size_t single = face.server_names.empty() ? 0 : face.server_names.size() - 1;
    for (std::size_t i = 0; i < count; ++i) {
        if (face.server_names.empty())
            names.push_back(fmt::format("n{}", i + 1));
        else if (i < single || count == single + 1)
            names.push_back(face.server_names[i]);
        else
            names.push_back(fmt::format("{}-{}", face.server_names.back(), i - single + 1));
    }
    return names;
}

void use_server_names(scenario::Resolved& resolved, const world::ServiceFace& face) {
    if (face.server_names.empty()) return;
    const NameList names = server_names(face, resolved.servers.size());
    const Renaming rename(resolved.servers, names);
    resolved.servers = names;
    for (auto& zone : resolved.zones)
        for (std::string& server : zone) rename(server);
    for (sim::Fault& fault : resolved.plan) rename(fault);
}

bool can_name_server(const std::string& name) {
    constexpr std::array<std::string_view, 8> taken{"worker", "rude",     "probe",  "store",
                                                    "row",    "endpoint", "others", "world"};
    const std::string_view first = std::string_view(name).substr(0, name.find('-'));
    const bool is_number =
        name.size() > 1 && name.front() == 'n' &&
        std::all_of(name.begin() + 1, name.end(), [](char c) { return c >= '0' && c <= '9'; });
    return !is_number && !std::ranges::contains(taken, first) &&
           scenario::aim_of(name).by == sim::Aim::By::Process;
}

}  // namespace lockstep::harness
