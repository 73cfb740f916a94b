// Takes the place of the sandbox in builds that cannot have it.
#include "extras/real/sandbox/world.hpp"

namespace lockstep::sandbox {

std::string why_unavailable() {
#ifdef __x86_64__
    return "this program was built without libseccomp. Install libseccomp-dev, and build it again";
#else
    return "programs can be simulated only on x86-64 processors";
#endif
}

std::string warning_of_rdrand() {
    return "";
}

std::unique_ptr<World> make_world(const Options& /*options*/) {
    throw Failure(why_unavailable());
}

std::string first_difference(const std::filesystem::path& /*one*/,
                             const std::filesystem::path& /*other*/,
                             const std::function<std::string(const std::string&)>& /*shown*/) {
    return why_unavailable();
}

}  // namespace lockstep::sandbox
