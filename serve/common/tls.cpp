#include "serve/common/tls.hpp"

#include "core/base/format.hpp"
#include "serve/common/failure.hpp"
#include "serve/common/trust.hpp"

#include <cstddef>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <string_view>
#include <system_error>

namespace lockstep::serve {
namespace {

Error unusable(std::string_view option, const std::string& path, std::string_view expected) {
    return failure(fmt::format("cannot use {} {}: {}; expected {} in PEM format", option, path,
                               take_tls_error(), expected));
}

/// Keeps OpenSSL from asking for a passphrase on the terminal.
int no_passphrase(char*, int, int, void*) {
    return -1;
}

/// If the certificate comes alone, sends its issuers from --tls-ca with it. OpenSSL would send only
/// the first one, where it stops once partial chains are trusted.
void complete_chain(SSL_CTX* context) {
    STACK_OF(X509)* issuers = nullptr;
    if (SSL_CTX_get0_chain_certs(context, static_cast<void*>(&issuers)) != 1 ||
        sk_X509_num(issuers) > 0)
        return;
    (void)SSL_CTX_build_cert_chain(context, SSL_BUILD_CHAIN_FLAG_IGNORE_ERROR);
    ERR_clear_error();
}

}  // namespace

void TlsContext::Free::operator()(SSL_CTX* context) const {
    SSL_CTX_free(context);
}

Result<TlsContext> TlsContext::load(const TlsFiles& files, bool accepting) {
    const bool is_anonymous = files.for_etcd && files.cert.empty() && files.key.empty();
    if (!is_anonymous && (files.cert.empty() || files.key.empty() || files.ca.empty()))
        return failure(std::string("TLS needs all three of --tls-cert, --tls-key and --tls-ca") +
                       (files.for_etcd ? ", or --tls-ca alone" : ""));
    TlsContext result;
    result.context_.reset(SSL_CTX_new(accepting ? TLS_server_method() : TLS_client_method()));
    SSL_CTX* const context = result.get();
    if (context == nullptr || SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) != 1)
        return failure("cannot set up TLS: " + take_tls_error());
    SSL_CTX_set_default_passwd_cb(context, no_passphrase);
    if (!is_anonymous && SSL_CTX_use_certificate_chain_file(context, files.cert.c_str()) != 1)
        return unusable("--tls-cert", files.cert, "a certificate");
    if (!is_anonymous &&
        (SSL_CTX_use_PrivateKey_file(context, files.key.c_str(), SSL_FILETYPE_PEM) != 1 ||
         SSL_CTX_check_private_key(context) != 1))
        return unusable("--tls-key", files.key, "the unencrypted key of " + files.cert);
    if (SSL_CTX_load_verify_locations(context, files.ca.c_str(), nullptr) != 1)
        return unusable("--tls-ca", files.ca, "the certificate of your authority");
    if (const std::string complaint = complaint_if_expired(files.cert); !complaint.empty())
        return failure(complaint);
    if (!is_anonymous) complete_chain(context);
    // Lets an intermediate authority be trusted without its root.
    if (X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_PARTIAL_CHAIN) != 1)
        return failure("cannot set up TLS: " + take_tls_error());
    result.authorities_ = hash_of_authorities(context);
    SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, refuse_sister_authorities);
    return result;
}

Result<TlsContext> TlsContext::for_accepting(const TlsFiles& files) {
    Result<TlsContext> result = load(files, true);
    if (!result) return result;
    // A resumed session would not check the caller's certificate again.
    SSL_CTX* const context = result.value().get();
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
    if (SSL_CTX_set_num_tickets(context, 0) != 1)
        return failure("cannot set up TLS: " + take_tls_error());
    return result;
}

Result<TlsContext> TlsContext::for_connecting(const TlsFiles& files) {
    return load(files, false);
}

std::string complaint_if_expired(const std::string& cert) {
    const std::unique_ptr<BIO, decltype(&BIO_free)> file(BIO_new_file(cert.c_str(), "r"), BIO_free);
    const std::unique_ptr<X509, decltype(&X509_free)> certificate(
        file ? PEM_read_bio_X509_AUX(file.get(), nullptr, no_passphrase, nullptr) : nullptr,
        X509_free);
    ERR_clear_error();
    if (!certificate || X509_cmp_current_time(X509_get0_notAfter(certificate.get())) >= 0)
        return {};
    return fmt::format("--tls-cert {} has expired; issue a new one", cert);
}

CertifiedRole role_in(const X509* certificate) {
    if (certificate == nullptr) return CertifiedRole::None;
    const X509_NAME* const subject = X509_get_subject_name(certificate);
    const int place = X509_NAME_get_index_by_NID(subject, NID_organizationalUnitName, -1);
    if (place < 0 || X509_NAME_get_index_by_NID(subject, NID_organizationalUnitName, place) >= 0)
        return CertifiedRole::None;
    const ASN1_STRING* const text = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, place));
    const std::string_view unit(reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
                                static_cast<std::size_t>(ASN1_STRING_length(text)));
    if (unit == "client") return CertifiedRole::Client;
    if (unit == "monitor") return CertifiedRole::Monitor;
    if (unit == "admin") return CertifiedRole::Admin;
    return unit == "server" ? CertifiedRole::Server : CertifiedRole::None;
}

CertifiedRole role_of_peer(const SSL* connection) {
    if (SSL_get_verify_result(connection) != X509_V_OK) return CertifiedRole::None;
    return role_in(SSL_get0_peer_certificate(connection));
}

bool expect_host(SSL* connection, const std::string& host) {
    if (host.empty()) return false;  // OpenSSL would check nothing
    X509_VERIFY_PARAM* const checks = SSL_get0_param(connection);
    X509_VERIFY_PARAM_set_hostflags(checks, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
    return X509_VERIFY_PARAM_set1_ip_asc(checks, host.c_str()) == 1 ||
           X509_VERIFY_PARAM_set1_host(checks, host.data(), host.size()) == 1;
}

std::string take_tls_error() {
    const unsigned long first = ERR_get_error();
    ERR_clear_error();
    if (ERR_SYSTEM_ERROR(first)) return std::generic_category().message(ERR_GET_REASON(first));
    const char* const reason = ERR_reason_error_string(first);
    return reason != nullptr ? reason : "unknown TLS error";
}

}  // namespace lockstep::serve
