#pragma once

#include "core/base/result.hpp"

#include <cstdint>
#include <memory>
#include <openssl/types.h>
#include <string>

namespace lockstep::serve {

/// Paths of PEM files: the values of --tls-cert, --tls-key and --tls-ca.
struct TlsFiles {
    std::string cert;
    std::string key;
    std::string ca;
    /// The servers are etcd's. Their certificates have no role, and they may want none of ours.
    bool for_etcd = false;

    bool any() const { return !cert.empty() || !key.empty() || !ca.empty(); }
};

/// Owns an OpenSSL context with a certificate, its key, and the only authorities that it trusts.
/// It speaks TLS 1.2 or later. Both factories need all three files, unless etcd needs only `ca`.
/// They refuse a certificate that has expired. Another context may be assigned to one that is in
/// use: open connections keep the old OpenSSL context alive.
class TlsContext {
public:
    /// A caller with a wrong certificate fails the handshake. A caller without one passes it, and
    /// has CertifiedRole::None.
    static Result<TlsContext> for_accepting(const TlsFiles& files);
    /// Verifies the server's chain. Call expect_host() for each connection, too.
    static Result<TlsContext> for_connecting(const TlsFiles& files);

    SSL_CTX* get() const { return context_.get(); }
    /// Equal for two contexts that trust the same authorities.
    std::uint64_t authorities() const { return authorities_; }

private:
    struct Free {
        void operator()(SSL_CTX* context) const;
    };
    static Result<TlsContext> load(const TlsFiles& files, bool accepting);

    std::unique_ptr<SSL_CTX, Free> context_;
    std::uint64_t authorities_ = 0;
};

/// Returns a message if the file has a certificate that has expired, and otherwise an empty text.
std::string complaint_if_expired(const std::string& cert);

/// The OU of a certificate's subject.
enum class CertifiedRole : std::uint8_t { None, Client, Admin, Server, Monitor };

/// Returns None unless the subject has exactly one OU, and that is a role's name in lower case.
CertifiedRole role_in(const X509* certificate);
/// The role of the other side, after the handshake. None if it has no verified certificate.
CertifiedRole role_of_peer(const SSL* connection);

/// Lets the handshake fail unless the server's certificate lists `host`, a name or an IP address
/// without brackets, as a subjectAltName.
[[nodiscard]] bool expect_host(SSL* connection, const std::string& host);

/// Empties this thread's queue of OpenSSL errors, and returns the reason of the first.
std::string take_tls_error();

}  // namespace lockstep::serve
