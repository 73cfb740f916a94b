#pragma once

#include <curl/curl.h>
#include <memory>

/// What libcurl needs so that its sockets stay with this process, and with the right calls.
namespace lockstep::serve {

/// Like curl_multi_init, but the programs that this process starts inherit no descriptor of it.
CURLM* new_multi_handle();

/// The same for the sockets of a transfer. The server also notices their end if the child of a fork
/// has them, too.
bool use_own_sockets(CURL* transfer);

/// Connections for later calls. They are closed when the pool's last user ends. Null on failure.
using Pool = std::shared_ptr<CURLSH>;
Pool new_pool(bool has_tls);

}  // namespace lockstep::serve
