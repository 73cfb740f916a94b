#pragma once

#include "core/etcd/translator.hpp"
#include "serve/client/destination.hpp"
#include "serve/common/http_client.hpp"

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::serve {

/// Carries the requests of an etcd::Translator to etcd's JSON gateway, for a Courier.
class EtcdLink {
public:
    EtcdLink(etcd::Settings settings, const Destination& destination)
        : translator(std::move(settings)),
          servers_(destination.servers),
          password_file_(destination.password_file) {}

    void start(const holder::Call& call);
    /// Starts and ends the requests that the translator wants.
    void carry_out(HttpClient& client);
    /// Does not block.
    std::optional<etcd::Ending> next_ending(HttpClient& client);

    etcd::Translator translator;
    std::vector<std::string> warnings;  ///< that nobody has taken yet

private:
    void take(HttpClient& client, etcd::RequestId id, const HttpAnswer& http);
    void read_password();

    std::vector<std::string> servers_;
    std::string password_file_;
    std::map<etcd::RequestId, etcd::Sending> open_;
    std::string cluster_;  ///< of the first response
};

}  // namespace lockstep::serve
