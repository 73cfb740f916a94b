#pragma once

#include <cstdint>
#include <openssl/types.h>
#include <string>

/// Judges certificates by the authorities of --tls-ca. Times are in seconds since 1970.
namespace lockstep::serve {

/// A verify callback for OpenSSL. If --tls-ca lists an intermediate authority together with its
/// issuer, this refuses the issuer's other intermediates, which belong to somebody else.
int refuse_sister_authorities(int verified, X509_STORE_CTX* check);

/// Changes when the set of the context's authorities does.
std::uint64_t hash_of_authorities(const SSL_CTX* context);

/// True if the context's authorities accept the other side of an established connection, or if that
/// side has no certificate. Ignores dates: it may have renewed its certificate since the handshake.
bool trusts_peer(const SSL_CTX* context, const SSL* connection);

std::int64_t expiry_of(const X509* certificate);

/// What others will think of a server's certificate if they have the server's own --tls-ca.
struct CertificateReview {
    std::string distrust;  ///< why they refuse it; empty if they accept it
    bool serves = false;   ///< it may be used to accept connections
    bool calls = false;    ///< it may be used to open connections
    std::int64_t expiry = 0;
    std::int64_t authority_expiry = 0;  ///< the earliest of its issuers
};

CertificateReview review_certificate(SSL_CTX* context);

/// True if the context's certificate passes the check of expect_host().
bool names_host(const SSL_CTX* context, const std::string& host);

}  // namespace lockstep::serve
