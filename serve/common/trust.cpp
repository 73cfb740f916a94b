#include "serve/common/trust.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <ctime>
#include <limits>
#include <memory>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <vector>

namespace lockstep::serve {
namespace {

using CertificateList = std::vector<std::shared_ptr<X509>>;

/// Takes over the stack, which may be null.
CertificateList list_from(STACK_OF(X509) * stack) {
    CertificateList list;
    for (int place = 0; place < sk_X509_num(stack); ++place)
        list.emplace_back(sk_X509_value(stack, place), X509_free);
    sk_X509_free(stack);
    return list;
}

CertificateList authorities_of(const SSL_CTX* context) {
    return list_from(X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(context)));
}

bool has_listed_intermediate(X509* authority, const CertificateList& listed) {
    return std::ranges::any_of(listed, [authority](const auto& other) {
        return X509_check_ca(other.get()) != 0 && X509_self_signed(other.get(), 0) != 1 &&
               X509_check_issued(authority, other.get()) == X509_V_OK;
    });
}

struct Verification {
    int error = X509_V_ERR_UNSPECIFIED;
    CertificateList chain;  ///< begins with the certificate itself
};

enum class Dates : std::uint8_t { Ignored, Checked };
constexpr int any_purpose = 0;

Verification verify(const SSL_CTX* context, X509* certificate, STACK_OF(X509) * intermediates,
                    Dates dates, int purpose = any_purpose) {
    Verification result;
    const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check(
        X509_STORE_CTX_new(), X509_STORE_CTX_free);
    X509_STORE* const store = SSL_CTX_get_cert_store(context);
    if (check && X509_STORE_CTX_init(check.get(), store, certificate, intermediates) == 1 &&
        (purpose == any_purpose || X509_STORE_CTX_set_purpose(check.get(), purpose) == 1)) {
        X509_STORE_CTX_set_verify_cb(check.get(), refuse_sister_authorities);
        if (dates == Dates::Ignored)
            X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME);
        if (X509_verify_cert(check.get()) == 1) {
            result = {X509_V_OK, list_from(X509_STORE_CTX_get1_chain(check.get()))};
        } else if (const int error = X509_STORE_CTX_get_error(check.get()); error != X509_V_OK) {
            result.error = error;
        }
    }
    ERR_clear_error();
    return result;
}

/// An authority that was renewed with its old key lasts as long as its newest certificate.
std::int64_t expiry_with_renewals(const X509* authority, const CertificateList& listed) {
    std::int64_t latest = expiry_of(authority);
    for (const auto& other : listed)
        if (X509_subject_name_cmp(authority, other.get()) == 0 &&
            EVP_PKEY_eq(X509_get0_pubkey(authority), X509_get0_pubkey(other.get())) == 1)
            latest = std::max(latest, expiry_of(other.get()));
    return latest;
}

/// Without a chain of issuers, the authorities are only for callers, who need any one of them.
std::int64_t expiry_of_issuers(const CertificateList& chain, const CertificateList& listed) {
    std::int64_t expiry = chain.size() < 2 ? 0 : std::numeric_limits<std::int64_t>::max();
    if (chain.size() < 2)
        for (const auto& authority : listed) expiry = std::max(expiry, expiry_of(authority.get()));
    for (std::size_t place = 1; place < chain.size(); ++place)
        expiry = std::min(expiry, expiry_with_renewals(chain[place].get(), listed));
    return expiry;
}

}  // namespace

// OpenSSL calls this last for the certificate at depth 0, when the chain is complete.
int refuse_sister_authorities(int verified, X509_STORE_CTX* check) {
    if (verified != 1 || X509_STORE_CTX_get_error_depth(check) != 0) return verified;
    const int first_listed = X509_STORE_CTX_get_num_untrusted(check);
    X509* const anchor = sk_X509_value(X509_STORE_CTX_get0_chain(check), first_listed);
    if (first_listed < 2 || anchor == nullptr) return 1;
    const auto listed = list_from(X509_STORE_get1_all_certs(X509_STORE_CTX_get0_store(check)));
    if (!listed.empty() && !has_listed_intermediate(anchor, listed)) return 1;
    X509_STORE_CTX_set_error(check, X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY);
    return 0;
}

std::uint64_t hash_of_authorities(const SSL_CTX* context) {
    std::uint64_t sum = 0;
    for (const auto& authority : authorities_of(context)) {
        std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
        std::uint64_t part = 0;
        if (X509_digest(authority.get(), EVP_sha256(), digest.data(), nullptr) == 1)
            std::memcpy(&part, digest.data(), sizeof(part));
        sum += part;
    }
    return sum;
}

bool trusts_peer(const SSL_CTX* context, const SSL* connection) {
    X509* const peer = SSL_get0_peer_certificate(connection);
    return peer == nullptr ||
           verify(context, peer, SSL_get_peer_cert_chain(connection), Dates::Ignored).error ==
               X509_V_OK;
}

std::int64_t expiry_of(const X509* certificate) {
    std::tm time{};
    return ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &time) == 1 ? ::timegm(&time) : 0;
}

CertificateReview review_certificate(SSL_CTX* context) {
    X509* const own = SSL_CTX_get0_certificate(context);
    STACK_OF(X509)* intermediates = nullptr;
    // Without them, the check fails.
    (void)SSL_CTX_get0_chain_certs(context, static_cast<void*>(&intermediates));
    const Verification timeless = verify(context, own, intermediates, Dates::Ignored);
    const auto allows = [&](int purpose) {
        if (timeless.error != X509_V_OK) return X509_check_purpose(own, purpose, 0) == 1;
        return verify(context, own, intermediates, Dates::Ignored, purpose).error == X509_V_OK;
    };
    const int error = verify(context, own, intermediates, Dates::Checked).error;
    return {.distrust = error == X509_V_OK ? "" : X509_verify_cert_error_string(error),
            .serves = allows(X509_PURPOSE_SSL_SERVER),
            .calls = allows(X509_PURPOSE_SSL_CLIENT),
            .expiry = expiry_of(own),
            .authority_expiry = expiry_of_issuers(timeless.chain, authorities_of(context))};
}

bool names_host(const SSL_CTX* context, const std::string& host) {
    constexpr int no_ip_address = -2;
    X509* const own = SSL_CTX_get0_certificate(context);
    const int as_number = X509_check_ip_asc(own, host.c_str(), 0);
    if (as_number != no_ip_address) return as_number == 1;
    return X509_check_host(own, host.data(), host.size(), X509_CHECK_FLAG_NEVER_CHECK_SUBJECT,
                           nullptr) == 1;
}

}  // namespace lockstep::serve
