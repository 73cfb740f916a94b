// For LD_PRELOAD. Names that end in ".test" stand for the address in the file $NAMES/address, and
// no name server is asked. While $NAMES/slow exists, a lookup takes 5 s, as in glibc when the first
// name server is dead. While $NAMES/address is missing, it fails.
#include <cstdlib>
#include <dlfcn.h>
#include <fstream>
#include <netdb.h>
#include <string>
#include <string_view>
#include <unistd.h>

extern "C" int getaddrinfo(const char* name, const char* service, const addrinfo* hints,
                           addrinfo** found) {
    const auto real = reinterpret_cast<decltype(&getaddrinfo)>(dlsym(RTLD_NEXT, "getaddrinfo"));
    const char* const folder = std::getenv("NAMES");
    if (folder == nullptr || name == nullptr || !std::string_view(name).ends_with(".test"))
        return real(name, service, hints, found);
    if (hints != nullptr && (hints->ai_flags & AI_NUMERICHOST) != 0) return EAI_NONAME;
    if (access((std::string(folder) + "/slow").c_str(), F_OK) == 0) sleep(5);
    std::string address;
    std::ifstream(std::string(folder) + "/address") >> address;
    return address.empty() ? EAI_AGAIN : real(address.c_str(), service, hints, found);
}
