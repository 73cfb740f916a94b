#pragma once

#include "core/base/time.hpp"
#include "extras/real/live/own/service.hpp"

#include <memory>
#include <string>
#include <vector>

namespace lockstep::real::live {

struct HttpAnswer {
    long status = 0;  ///< zero: no whole answer came
    std::string body;
    std::string problem;  ///< why none came
};

/// Makes HTTP calls, and keeps their connections. For one thread. Exists only with libcurl.
class Http {
public:
    /// Uses the TLS files of `access`.
    explicit Http(const Access& access);

    HttpAnswer call(const char* method, const std::string& url, const std::string& body,
                    Duration timeout, const std::vector<std::string>& headers = {});
    /// Percent-encodes a part of a URL.
    std::string escaped(const std::string& text) const;

private:
    std::unique_ptr<void, void (*)(void*)> curl_;
};

}  // namespace lockstep::real::live
