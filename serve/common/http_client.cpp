#include "serve/common/http_client.hpp"

#include "serve/common/failure.hpp"
#include "serve/common/time.hpp"
#include "serve/common/trust.hpp"
#include "text/text.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <curl/curl.h>
#include <openssl/ssl.h>
#include <optional>
#include <system_error>
#include <utility>

namespace lockstep::serve {
namespace {

constexpr std::size_t max_answer = 64 << 20;
constexpr Duration max_connecting = seconds(3);

std::size_t collect(char* data, std::size_t, std::size_t size, void* into) {
    auto& body = *static_cast<std::string*>(into);
    if (body.size() + size > max_answer) return 0;
    body.append(data, size);
    return size;
}

/// The same authority signs the certificates of clients, which must not pass as servers.
int verify_server_role(int verified, X509_STORE_CTX* chain) {
    if (verified != 1 || X509_STORE_CTX_get_error_depth(chain) != 0) return verified;
    if (refuse_sister_authorities(verified, chain) != 1) return 0;
    if (role_in(X509_STORE_CTX_get_current_cert(chain)) == CertifiedRole::Server) return 1;
    X509_STORE_CTX_set_error(chain, X509_V_ERR_INVALID_PURPOSE);
    return 0;
}

CURLcode demand_server_role(CURL*, void* context, void*) {
    SSL_CTX_set_verify(static_cast<SSL_CTX*>(context), SSL_VERIFY_PEER, verify_server_role);
    return CURLE_OK;
}

long whole_milliseconds(Duration d) {
    return std::max<long>(1, d.ns / million);  // for libcurl, 0 is no limit
}

/// One call. It belongs to the multi handle for as long as it lives.
class Transfer {
public:
    explicit Transfer(CURLM* connections) : connections_(connections), easy_(curl_easy_init()) {}
    ~Transfer() {
        if (easy_ != nullptr) curl_multi_remove_handle(connections_, easy_);
        curl_easy_cleanup(easy_);
        curl_slist_free_all(headers_);
    }
    Transfer(const Transfer&) = delete;
    Transfer& operator=(const Transfer&) = delete;

    bool start(const std::string& server, const HttpCall& call, const TlsFiles& tls) {
        return easy_ != nullptr && header("Content-Type: application/json") && header("Expect:") &&
               (call.idempotency_key.empty() ||
                header("Idempotency-Key: " + call.idempotency_key)) &&
               set(CURLOPT_URL, (server + call.target).c_str()) && set(CURLOPT_PATH_AS_IS, 1L) &&
               set(CURLOPT_PROXY, "") && set(CURLOPT_NOSIGNAL, 1L) &&
               set(CURLOPT_TCP_KEEPALIVE, 1L) && abandon_lookups() &&
               set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1}) &&
               set(CURLOPT_HTTPHEADER, headers_) && set(CURLOPT_ERRORBUFFER, reason_.data()) &&
               (call.method == "GET" || set(CURLOPT_POSTFIELDS, call.body.c_str())) &&
               set(CURLOPT_CUSTOMREQUEST, call.method.c_str()) &&
               set(CURLOPT_TIMEOUT_MS, whole_milliseconds(call.timeout)) &&
               set(CURLOPT_CONNECTTIMEOUT_MS, whole_milliseconds(max_connecting)) &&
               set(CURLOPT_WRITEFUNCTION, collect) && set(CURLOPT_WRITEDATA, &body_) &&
               (!tls.any() || secure(tls)) &&
               curl_multi_add_handle(connections_, easy_) == CURLM_OK;
    }

    /// Does what can be done without waiting. Returns the answer once the call has ended.
    std::optional<HttpAnswer> advance() {
        int count = 0;
        if (const CURLMcode code = curl_multi_perform(connections_, &count); code != CURLM_OK)
            return HttpAnswer{HttpAnswer::Problem::Unknown, 0, curl_multi_strerror(code)};
        const CURLMsg* const message = curl_multi_info_read(connections_, &count);
        if (message == nullptr) return std::nullopt;
        const CURLcode code = message->data.result;
        long status = 0;
        if (code == CURLE_OK && curl_easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &status) == 0)
            return HttpAnswer{HttpAnswer::Problem::None, static_cast<int>(status), body_};
        return HttpAnswer{problem(code), 0, description(code)};
    }

private:
    template <class Value>
    bool set(CURLoption option, Value value) {
        return curl_easy_setopt(easy_, option, value) == CURLE_OK;
    }

    bool header(const std::string& line) {
        curl_slist* const longer = curl_slist_append(headers_, line.c_str());
        if (longer != nullptr) headers_ = longer;
        return longer != nullptr;
    }

    /// Otherwise a call that times out would still wait for a slow name server.
    bool abandon_lookups() {
#if CURL_AT_LEAST_VERSION(7, 87, 0)
        return set(CURLOPT_QUICK_EXIT, 1L);
#else
        return true;
#endif
    }

    bool secure(const TlsFiles& tls) {
        return set(CURLOPT_SSLCERT, tls.cert.c_str()) && set(CURLOPT_SSLKEY, tls.key.c_str()) &&
               set(CURLOPT_CAINFO, tls.ca.c_str()) &&
               set(CURLOPT_CAPATH, static_cast<const char*>(nullptr)) &&
               set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2}) &&
               set(CURLOPT_SSL_CTX_FUNCTION, demand_server_role);
    }

    /// Explains the common mistakes, for which libcurl only quotes OpenSSL.
    std::string description(CURLcode code) const {
        constexpr std::string_view untrusted = "--tls-ca has not signed the server's certificate";
        constexpr std::array<std::pair<std::string_view, std::string_view>, 4> plain_words = {{
            {"wrong version number", "this server does not use TLS, so omit the TLS files"},
            {"alert unknown ca", "the server does not trust the authority that signed --tls-cert"},
            {"self-signed certificate", untrusted},
            {"unable to get local issuer certificate", untrusted},
        }};
        const std::string_view reason = reason_.data();
        for (const auto& [quoted, plain] : plain_words)
            if (reason.find(quoted) != std::string_view::npos) return std::string(plain);
        long number = 0;
        if (code == CURLE_COULDNT_CONNECT &&
            curl_easy_getinfo(easy_, CURLINFO_OS_ERRNO, &number) == CURLE_OK && number != 0)
            return "cannot connect: " + std::generic_category().message(static_cast<int>(number));
        return reason.empty() ? curl_easy_strerror(code) : std::string(reason);
    }

    HttpAnswer::Problem problem(CURLcode code) const {
        // In TLS 1.3, the server's alert about our certificate arrives after the handshake.
        const std::string_view reason = reason_.data();
        if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CERTPROBLEM ||
            code == CURLE_SSL_CACERT_BADFILE || reason.find(" alert ") != std::string_view::npos)
            return HttpAnswer::Problem::Credentials;
        long sent = 1;
        const bool known = curl_easy_getinfo(easy_, CURLINFO_REQUEST_SIZE, &sent) == CURLE_OK;
        return known && sent == 0 ? HttpAnswer::Problem::NotSent : HttpAnswer::Problem::Unknown;
    }

    CURLM* connections_;
    CURL* easy_;
    curl_slist* headers_ = nullptr;
    std::string body_;
    std::array<char, CURL_ERROR_SIZE> reason_{};
};

/// Returns an empty text if the URL does not have this part.
std::string url_part(CURLU* url, CURLUPart which) {
    char* text = nullptr;
    if (curl_url_get(url, which, &text, 0) != CURLUE_OK) return "";
    std::string part = text;
    curl_free(text);
    return part;
}

Result<std::string> parse_server(std::string_view text, const TlsFiles& tls) {
    const std::string shown = harness::printable(text);
    const std::string wanted = tls.any() ? "https" : "http";
    const bool has_scheme = text.find("://") != std::string_view::npos;
    const std::string whole = (has_scheme ? "" : wanted + "://") + std::string(text);
    const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> url(curl_url(), curl_url_cleanup);
    const bool parsed = url && curl_url_set(url.get(), CURLUPART_URL, whole.c_str(), 0) == 0;
    const auto part = [&](CURLUPart which) { return parsed ? url_part(url.get(), which) : ""; };
    const std::string scheme = part(CURLUPART_SCHEME);
    if ((scheme != "http" && scheme != "https") || part(CURLUPART_PATH) != "/" ||
        !(part(CURLUPART_QUERY) + part(CURLUPART_USER) + part(CURLUPART_FRAGMENT)).empty()) {
        return failure(
            fmt::format("the server \"{}\" is not valid; expected a URL without a path, "
                        "such as {}://127.0.0.1:7400",
                        shown, wanted));
    }
    if (scheme != wanted) {
        return failure(tls.any() ? shown + " does not use TLS; write https, or omit the TLS files"
                                 : shown + " uses TLS; add --tls-cert, --tls-key and --tls-ca");
    }
    const std::string port = part(CURLUPART_PORT);
    return fmt::format("{}://{}:{}", scheme, part(CURLUPART_HOST), port.empty() ? "7400" : port);
}

}  // namespace

Result<std::vector<std::string>> parse_servers(std::string_view list, const TlsFiles& tls) {
    std::vector<std::string> servers;
    for (std::size_t begin = 0; begin <= list.size();) {
        const std::size_t end = std::min(list.find(',', begin), list.size());
        std::string_view text = list.substr(begin, end - begin);
        while (text.starts_with(' ')) text.remove_prefix(1);
        while (text.ends_with(' ')) text.remove_suffix(1);
        const Result<std::string> server = parse_server(text, tls);
        if (!server) return server.error();
        servers.push_back(server.value());
        begin = end + 1;
    }
    return servers;
}

std::string percent_encoded(std::string_view text) {
    std::string encoded;
    for (const char c : text) {
        // A dot is encoded, too, so that no proxy takes the name ".." for a step in the path.
        const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                           (c >= '0' && c <= '9') || c == '-' || c == '_';
        encoded +=
            plain ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c) + 0U);
    }
    return encoded;
}

void HttpClient::Free::operator()(void* connections) const {
    curl_multi_cleanup(connections);
}

Result<HttpClient> HttpClient::open(const TlsFiles& tls) {
    if (tls.any()) {  // finds faults in the files now, and names them better than libcurl
        if (const auto context = TlsContext::for_connecting(tls); !context) return context.error();
    }
    HttpClient client;
    client.tls_ = tls;
    if (curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK)
        client.connections_.reset(curl_multi_init());
    if (!client.connections_) return failure("cannot set up libcurl");
    return client;
}

HttpAnswer HttpClient::call(const std::string& server, const HttpCall& call) {
    return this->call(server, call, Interruption{});
}

HttpAnswer HttpClient::call(const std::string& server, const HttpCall& call,
                            const Interruption& interruption) {
    // libcurl's own limit does not count the time in which the machine is suspended.
    const LocalTime limit = boot_time() + call.timeout + milliseconds(100);
    Transfer transfer(connections_.get());
    if (!transfer.start(server, call, tls_))
        return {HttpAnswer::Problem::NotSent, 0, "libcurl refused an option"};
    while (true) {
        if (const std::optional<HttpAnswer> answer = transfer.advance()) return *answer;
        if (interruption.give_up && interruption.give_up())
            return {HttpAnswer::Problem::Unknown, 0, "the call was abandoned"};
        if (boot_time() > limit) return {HttpAnswer::Problem::Unknown, 0, "the call timed out"};
        curl_waitfd other{interruption.descriptor, CURL_WAIT_POLLIN, 0};
        const CURLMcode code =
            curl_multi_poll(connections_.get(), &other, other.fd >= 0 ? 1 : 0, 1'000, nullptr);
        if (code != CURLM_OK) return {HttpAnswer::Problem::Unknown, 0, curl_multi_strerror(code)};
    }
}

}  // namespace lockstep::serve
