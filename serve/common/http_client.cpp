#include "serve/common/http_client.hpp"

#include "core/base/format.hpp"
#include "core/base/strings.hpp"
#include "serve/common/connections.hpp"
#include "serve/common/failure.hpp"
#include "serve/common/name_cache.hpp"
#include "serve/common/process_life.hpp"
#include "serve/common/time.hpp"
#include "serve/common/trust.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <curl/curl.h>
#include <filesystem>
#include <map>
#include <openssl/ssl.h>
#include <optional>
#include <system_error>
#include <utility>

namespace lockstep::serve {
namespace {

constexpr std::size_t max_answer = 64 << 20;
constexpr Duration max_connecting = seconds(3);
/// A handshake that fails sooner was refused, as by a proxy whose server is down.
constexpr Duration slow_handshake = seconds(1);
constexpr std::size_t most_idle_connections = 16;

/// With another library, CURLOPT_SSL_CTX_FUNCTION fails or passes another type. If libcurl has
/// several, those that it does not use are in brackets.
bool has_openssl() {
    const char* const names = curl_version_info(CURLVERSION_NOW)->ssl_version;
    const std::string padded = fmt::format(" {}", names == nullptr ? "" : names);
    return std::ranges::any_of(std::array{" OpenSSL", " quictls", " LibreSSL"},
                               [&](const char* name) { return padded.contains(name); });
}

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

/// libcurl calls this once TCP is connected.
template <SSL_verify_cb verify>
CURLcode begin_handshake(CURL*, void* context, void* began) {
    *static_cast<LocalTime*>(began) = boot_time();
    SSL_CTX_set_verify(static_cast<SSL_CTX*>(context), SSL_VERIFY_PEER, verify);
    return CURLE_OK;
}

long whole_milliseconds(Duration d) {
    return std::max<long>(1, d.ns / million);  // for libcurl, 0 is no limit
}

/// `server` has the form scheme://host:port.
std::string_view host_and_port(std::string_view server) {
    return server.substr(server.find("://") + 3);
}

std::string host_of(std::string_view server) {
    const std::string_view both = host_and_port(server);
    return std::string(both.substr(0, both.rfind(':')));
}

}  // namespace

/// One call. It belongs to the multi handle from its start, and for as long as it lives.
class Transfer {
public:
    Transfer(CURLM* connections, Pool pool, std::string server, HttpCall call)
        : connections_(connections),
          pool_(std::move(pool)),
          server_(std::move(server)),
          call_(std::move(call)),
          end_(boot_time() + call_.timeout) {}
    ~Transfer() {
        if (const TlsUse use(has_tls()); use) free_handles();
    }
    Transfer(const Transfer&) = delete;
    Transfer& operator=(const Transfer&) = delete;

    std::string host() const { return host_of(server_); }
    /// libcurl's own limit does not count the time in which the machine is suspended.
    LocalTime limit() const { return easy_ == nullptr ? end_ : end_ + milliseconds(100); }

    const Pool& pool() const { return pool_; }
    bool is_apart() const { return call_.apart; }
    bool is_held_back() const { return is_held_back_ && !answer_; }
    /// A server that is out of reach counts only for a moment.
    bool is_connecting(LocalTime now) const {
        curl_off_t sent_after = 0;
        return easy_ != nullptr && !answer_ && now < started_ + milliseconds(500) &&
               curl_easy_getinfo(easy_, CURLINFO_PRETRANSFER_TIME_T, &sent_after) == CURLE_OK &&
               sent_after == 0;
    }

    /// Starts the call as soon as its server's addresses are known, and few others are
    /// `connecting`. Handshakes take both ends' processors, and many at once would delay a renewal.
    void start_if_ready(const NameCache& names, const TlsFiles& tls, std::size_t& connecting) {
        if (easy_ != nullptr || answer_) return;
        is_held_back_ = tls.any() && !call_.apart && connecting >= (call_.waits ? 4U : 8U);
        if (is_held_back_) return boot_time() < end_ ? void() : not_sent(timeout().body);
        if (NameCache::needs_lookup(host())) {
            const NameCache::Known known = names.find(host());
            if (!known.ready && boot_time() < end_) return;
            if (known.addresses.empty())
                return not_sent(known.ready ? "Could not resolve host: " + host() : timeout().body);
            has_more_addresses_ = !known.preferred.empty() && !needs_all_addresses_;
            const std::string line =
                fmt::format("{}:{}", host_and_port(server_),
                            has_more_addresses_ ? known.preferred : known.addresses);
            addresses_ = curl_slist_append(nullptr, line.c_str());
        }
        easy_ = curl_easy_init();
        started_ = boot_time();
        ++connecting;
        if (!start(server_, call_, tls)) not_sent("libcurl refused an option");
    }

    void take(const CURLMsg& message) {
        if (message.easy_handle != easy_) return;
        const CURLcode code = message.data.result;
        if (has_more_addresses_ &&
            (code == CURLE_COULDNT_CONNECT || code == CURLE_OPERATION_TIMEDOUT) &&
            problem(code) == HttpAnswer::Problem::NotSent && boot_time() < end_) {
            needs_all_addresses_ = is_held_back_ = true;  // so it starts again in a moment
            return free_handles();
        }
        long status = 0;
        if (code == CURLE_OK && curl_easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &status) == 0)
            answer_ = {HttpAnswer::Problem::None, static_cast<int>(status), std::move(body_), false,
                       address()};
        else
            answer_ = {problem(code),       0,  description(code),
                       has_bad_files(code), {}, is_overloaded(code)};
    }

    bool has_answer() const { return answer_.has_value(); }

    /// Takes a whole line that a stream has delivered.
    std::optional<HttpAnswer> next_line() {
        const std::size_t end = call_.streams && !answer_ ? body_.find('\n') : std::string::npos;
        long status = 0;
        if (end == std::string::npos ||
            curl_easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &status) != CURLE_OK || status != 200)
            return std::nullopt;
        HttpAnswer line{.status = 200, .body = body_.substr(0, end), .goes_on = true};
        body_.erase(0, end + 1);
        return line;
    }

    /// Empty until the call has ended.
    std::optional<HttpAnswer> answer() const {
        if (answer_ || easy_ == nullptr || boot_time() < limit()) return answer_;
        return timeout();
    }

    HttpAnswer timeout() const {
        if (easy_ != nullptr) return {HttpAnswer::Problem::Unknown, 0, "the call timed out"};
        return {HttpAnswer::Problem::NotSent, 0,
                is_held_back_ ? "too many calls are connecting"
                              : "the name servers did not answer in time"};
    }

    void not_sent(std::string reason) {
        answer_ = {HttpAnswer::Problem::NotSent, 0, std::move(reason)};
    }

private:
    bool has_tls() const { return server_.starts_with("https:"); }

    void free_handles() {
        if (easy_ != nullptr) curl_multi_remove_handle(connections_, easy_);
        curl_easy_cleanup(std::exchange(easy_, nullptr));
        curl_slist_free_all(std::exchange(headers_, nullptr));
        curl_slist_free_all(std::exchange(addresses_, nullptr));
    }

    std::string address() const {
        const char* text = nullptr;
        const bool known = curl_easy_getinfo(easy_, CURLINFO_PRIMARY_IP, &text) == CURLE_OK;
        return known && text != nullptr ? text : "";
    }

    bool is_overloaded(CURLcode code) const {
        return problem(code) == HttpAnswer::Problem::NotSent &&
               handshake_began_ <= boot_time() - slow_handshake;
    }

    /// From 8.16 on, libcurl has the last of these for a key that does not fit its certificate.
    bool has_bad_files(CURLcode code) const {
        return code == CURLE_SSL_CERTPROBLEM || code == CURLE_SSL_CACERT_BADFILE ||
               (code == CURLE_BAD_FUNCTION_ARGUMENT && has_tls());
    }

    bool start(const std::string& server, const HttpCall& call, const TlsFiles& tls) {
        return easy_ != nullptr && header("Content-Type: application/json") && header("Expect:") &&
               (call.idempotency_key.empty() ||
                header("Idempotency-Key: " + call.idempotency_key)) &&
               (call.cluster.empty() ||
                header("Lockstep-Cluster: " + percent_encoded(call.cluster))) &&
               std::ranges::all_of(call.headers,
                                   [this](const auto& line) { return header(line); }) &&
               set(CURLOPT_URL, (server + call.target).c_str()) && set(CURLOPT_PATH_AS_IS, 1L) &&
               set(CURLOPT_PROXY, "") && set(CURLOPT_NOSIGNAL, 1L) && keep_alive() &&
               abandon_lookups() && use_own_sockets(easy_) && pool_ &&
               set(CURLOPT_SHARE, pool_.get()) &&
               set(CURLOPT_FRESH_CONNECT, call.fresh ? 1L : 0L) &&
               set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1}) &&
               set(CURLOPT_HTTPHEADER, headers_) && set(CURLOPT_ERRORBUFFER, reason_.data()) &&
               (call.method == "GET" || set(CURLOPT_POSTFIELDS, call.body.c_str())) &&
               set(CURLOPT_CUSTOMREQUEST, call.method.c_str()) &&
               set(CURLOPT_TIMEOUT_MS, whole_milliseconds(end_ - boot_time())) &&
               set(CURLOPT_RESOLVE, addresses_) &&
               set(CURLOPT_CONNECTTIMEOUT_MS, whole_milliseconds(max_connecting)) &&
               set(CURLOPT_WRITEFUNCTION, collect) && set(CURLOPT_WRITEDATA, &body_) &&
               (!tls.any() || secure(tls)) &&
               curl_multi_add_handle(connections_, easy_) == CURLM_OK;
    }

    template <class Value>
    bool set(CURLoption option, Value value) {
        return curl_easy_setopt(easy_, option, value) == CURLE_OK;
    }

    bool header(const std::string& line) {
        curl_slist* const longer = curl_slist_append(headers_, line.c_str());
        if (longer != nullptr) headers_ = longer;
        return longer != nullptr;
    }

    /// Keeps a firewall from forgetting a connection that waits, and ends one that it has
    /// forgotten.
    bool keep_alive() {
        return set(CURLOPT_TCP_KEEPALIVE, 1L) && set(CURLOPT_TCP_KEEPIDLE, 15L) &&
               set(CURLOPT_TCP_KEEPINTVL, 5L);
    }

    /// Otherwise a call that times out would still wait for a slow name server.
    bool abandon_lookups() {
#if CURL_AT_LEAST_VERSION(7, 87, 0)
        return set(CURLOPT_QUICK_EXIT, 1L);
#else
        return true;
#endif
    }

    /// Otherwise libcurl keeps --tls-ca for a day, and a running job would refuse a new authority.
    bool reread_authorities() {
#if CURL_AT_LEAST_VERSION(7, 87, 0)
        return set(CURLOPT_CA_CACHE_TIMEOUT, 0L);
#else
        return true;
#endif
    }

    bool secure(const TlsFiles& tls) {
        return (tls.cert.empty() ||
                (set(CURLOPT_SSLCERT, tls.cert.c_str()) && set(CURLOPT_SSLKEY, tls.key.c_str()))) &&
               set(CURLOPT_CAINFO, tls.ca.c_str()) && reread_authorities() &&
               set(CURLOPT_CAPATH, static_cast<const char*>(nullptr)) &&
               set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2}) &&
               set(CURLOPT_SSL_CTX_FUNCTION, tls.for_etcd
                                                 ? &begin_handshake<refuse_sister_authorities>
                                                 : &begin_handshake<verify_server_role>) &&
               set(CURLOPT_SSL_CTX_DATA, &handshake_began_);
    }

    /// Explains the common mistakes, for which libcurl only quotes OpenSSL.
    std::string description(CURLcode code) const {
        constexpr std::string_view untrusted = "--tls-ca has not signed the server's certificate";
        constexpr std::array<std::pair<std::string_view, std::string_view>, 4> plain_words = {{
            {"wrong version number", server_without_tls},
            {"alert unknown ca", "the server does not trust the authority that signed --tls-cert"},
            {"self-signed certificate", untrusted},
            {"unable to get local issuer certificate", untrusted},
        }};
        const std::string_view reason = reason_.data();
        for (const auto& [quoted, plain] : plain_words)
            if (reason.contains(quoted)) return std::string(plain);
        long number = 0;
        if (code == CURLE_COULDNT_CONNECT &&
            curl_easy_getinfo(easy_, CURLINFO_OS_ERRNO, &number) == CURLE_OK && number != 0)
            return "cannot connect: " + std::generic_category().message(static_cast<int>(number));
        return reason.empty() ? curl_easy_strerror(code) : std::string(reason);
    }

    HttpAnswer::Problem problem(CURLcode code) const {
        // In TLS 1.3, the server's alert about our certificate arrives after the handshake.
        const std::string_view reason = reason_.data();
        if (code == CURLE_PEER_FAILED_VERIFICATION || has_bad_files(code) ||
            reason.contains(" alert "))
            return HttpAnswer::Problem::Credentials;
        long sent = 1;
        const bool known = curl_easy_getinfo(easy_, CURLINFO_REQUEST_SIZE, &sent) == CURLE_OK;
        return known && sent == 0 ? HttpAnswer::Problem::NotSent : HttpAnswer::Problem::Unknown;
    }

    CURLM* connections_;
    const Pool pool_;
    const std::string server_;
    const HttpCall call_;
    const LocalTime end_;
    LocalTime started_;
    LocalTime handshake_began_ = LocalTime::never();
    bool is_held_back_ = false;
    bool has_more_addresses_ = false;  ///< libcurl has only NameCache::Known::preferred
    bool needs_all_addresses_ = false;
    CURL* easy_ = nullptr;  ///< until the start
    curl_slist* addresses_ = nullptr;
    std::optional<HttpAnswer> answer_;
    curl_slist* headers_ = nullptr;
    std::string body_;
    std::array<char, CURL_ERROR_SIZE> reason_{};
};

namespace {

/// Returns an empty text if the URL does not have this part.
std::string url_part(CURLU* url, CURLUPart which) {
    char* text = nullptr;
    if (curl_url_get(url, which, &text, 0) != CURLUE_OK) return "";
    std::string part = text;
    curl_free(text);
    return part;
}

/// What follows one of these in an address may be a password.
constexpr std::string_view secret_marks = "?#=";

std::string without_secret(std::string_view text) {
    const std::size_t mark = text.find_first_of(secret_marks);
    if (mark == std::string_view::npos) return text::printable(text);
    return text::printable(text.substr(0, mark + 1)) + "...";
}

Result<std::string> parse_server(std::string_view text, const TlsFiles& tls) {
    const std::string shown = without_secret(text);
    const std::string usual_port = tls.for_etcd ? "2379" : "7400";
    const std::string wanted = tls.any() ? "https" : "http";
    const bool has_scheme = text.contains("://");
    const std::string whole = (has_scheme ? "" : wanted + "://") + std::string(text);
    const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> url(curl_url(), curl_url_cleanup);
    const bool parsed = url && curl_url_set(url.get(), CURLUPART_URL, whole.c_str(), 0) == 0;
    const auto part = [&](CURLUPart which) { return parsed ? url_part(url.get(), which) : ""; };
    const std::string scheme = part(CURLUPART_SCHEME);
    if ((scheme != "http" && scheme != "https") || part(CURLUPART_PATH) != "/" ||
        !(part(CURLUPART_QUERY) + part(CURLUPART_USER) + part(CURLUPART_FRAGMENT)).empty()) {
        return failure(
            fmt::format("the server \"{}\" is not valid; expected a URL without a path, "
                        "such as {}://127.0.0.1:{}",
                        shown, tls.for_etcd ? "etcd" : wanted, usual_port));
    }
    if (scheme != wanted) {
        if (tls.any())
            return failure(shown + " does not use TLS; write https, or omit the TLS files");
        return failure(shown + " uses TLS; add " +
                       (tls.for_etcd ? "--tls-ca" : "--tls-cert, --tls-key and --tls-ca"));
    }
    const std::string port = part(CURLUPART_PORT);
    return fmt::format("{}://{}:{}", scheme, part(CURLUPART_HOST),
                       port.empty() ? usual_port : port);
}

}  // namespace

Result<std::vector<std::string>> parse_servers(std::string_view list, const TlsFiles& tls) {
    // What stands before an @ may be a password, so the message does not show it.
    if (const std::size_t at = list.rfind('@'); at != std::string_view::npos)
        return failure(fmt::format(
            "the server \"...{}\" is not valid; expected a URL without a user{}",
            list.find_first_of(secret_marks) < at ? "" : without_secret(list.substr(at)),
            tls.for_etcd ? ", so use --etcd-user and --etcd-password-file" : ""));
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

std::string address_in(std::string_view server) {
    return std::string(host_and_port(server));
}

struct HttpClient::State {
    TlsFiles tls;
    CURLM* connections = nullptr;
    NameCache names;
    Duration lookup_patience = seconds(15);  ///< glibc gives each of three name servers 5 s
    std::array<Pool, 2> pools;               ///< by HttpCall::apart
    std::array<LocalTime, 2> answered;       ///< when a call of each pool last got an answer
    std::array<bool, 2> on_trial{};  ///< a retry has made the pool, and no call has succeeded since
    std::map<std::uint64_t, Transfer> transfers;
    std::size_t most_transfers = 0;  ///< since idle connections were last closed for their number

    void add(std::uint64_t id, const std::string& server, const HttpCall& call) {
        Pool& pool = pools.at(call.apart ? 1 : 0);
        // If a retry closed connections that work, each slow handshake would cause further ones.
        const bool is_silent = boot_time() - answered.at(call.apart ? 1 : 0) > milliseconds(500);
        if (call.fresh && NameCache::needs_lookup(host_of(server)))
            names.pass_over(host_of(server));
        const bool is_new = !pool || (call.fresh && is_silent);
        if (is_new) {
            pool = new_pool(tls.any());
            on_trial.at(call.apart ? 1 : 0) = call.fresh;
        }
        transfers.try_emplace(id, connections, pool, server, call);
        // A pool lives as long as its calls, with the idle connections that others leave in it.
        if (is_new && call.fresh && call.waits) pool.reset();
        most_transfers = std::max(most_transfers, transfers.size());
    }

    /// If a call succeeds before its retry, its server was only slow. Without its connection, the
    /// next call would need a handshake, and be slow again.
    void note_answer(const Transfer& transfer, int status) {
        const std::size_t kind = transfer.is_apart() ? 1 : 0;
        answered.at(kind) = boot_time();
        if ((status == 200 || status == 409) && std::exchange(on_trial.at(kind), false))
            pools.at(kind) = transfer.pool();
    }

    void perform() {
        // libcurl closes only one idle connection at the end of each call.
        if (most_transfers > (transfers.size() + most_idle_connections) * 2) {
            pools.front().reset();
            most_transfers = transfers.size();
        }
        const TlsUse use(tls.any());
        const LocalTime now = boot_time();
        std::size_t connecting = 0;
        for (const auto& [id, transfer] : transfers)
            connecting += use && transfer.is_connecting(now) ? 1 : 0;
        for (auto& [id, transfer] : transfers)
            use ? transfer.start_if_ready(names, tls, connecting)
                : transfer.not_sent("the process is exiting");
        if (!use) return;
        // libcurl counts the connections that are in use, too. Its default keeps four for each
        // call.
        curl_multi_setopt(connections, CURLMOPT_MAXCONNECTS,
                          static_cast<long>(transfers.size() + most_idle_connections));
        int count = 0;
        // If this fails, the calls time out.
        static_cast<void>(curl_multi_perform(connections, &count));
        while (const CURLMsg* const next = curl_multi_info_read(connections, &count)) {
            const CURLMsg message = *next;  // it ends with its handle, which take() may free
            for (auto& [id, transfer] : transfers) transfer.take(message);
        }
    }
};

void HttpClient::Free::operator()(State* state) const {
    state->transfers.clear();
    if (const TlsUse use(state->tls.any()); use) curl_multi_cleanup(state->connections);
    delete state;
}

Result<HttpClient> HttpClient::open(const TlsFiles& tls) {
    prepare_tls_for_exit();
    const TlsUse use(true);
    if (!use) return failure("cannot make a client, because the process is exiting");
    if (tls.any()) {  // finds faults in the files now, and names them better than libcurl
        if (const auto context = TlsContext::for_connecting(tls); !context) return context.error();
    }
    if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) return failure("cannot set up libcurl");
    if (tls.any() && !has_openssl())
        return failure(
            "TLS needs a libcurl that uses OpenSSL; on Debian, link with libcurl4-openssl-dev");
    HttpClient client;
    client.state_.reset(new State);
    client.state_->tls = tls;
    // Each new connection reads the files again, perhaps after a chdir().
    for (std::string* file :
         {&client.state_->tls.cert, &client.state_->tls.key, &client.state_->tls.ca})
        if (std::error_code unknown; !file->empty())
            *file = std::filesystem::absolute(*file, unknown);
    client.state_->connections = new_multi_handle();
    if (client.state_->connections == nullptr) return failure("cannot set up libcurl");
    return client;
}

void HttpClient::prepare(const std::vector<std::string>& servers, Duration patience) {
    state_->lookup_patience = patience;
    for (const std::string& server : servers)
        if (NameCache::needs_lookup(host_of(server))) state_->names.want(host_of(server));
}

HttpAnswer HttpClient::call(const std::string& server, const HttpCall& call) {
    HttpCall timed = call;
    if (const std::string host = host_of(server); NameCache::needs_lookup(host)) {
        NameCache& names = state_->names;
        const LocalTime end = boot_time() + state_->lookup_patience;
        for (names.want(host); !names.find(host).ready && boot_time() < end;) wait(end);
        if (!names.find(host).ready) timed.timeout = {};
    }
    state_->add(0, server, timed);
    while (true) {
        if (auto ended = next_answer()) {
            if (ended->second.problem == HttpAnswer::Problem::Unknown &&
                NameCache::needs_lookup(host_of(server)))
                state_->names.pass_over(host_of(server));
            return std::move(ended->second);
        }
        wait(LocalTime::never());
    }
}

void HttpClient::start(std::uint64_t id, const std::string& server, const HttpCall& call) {
    if (NameCache::needs_lookup(host_of(server))) state_->names.want(host_of(server));
    state_->add(id, server, call);
}

HttpAnswer HttpClient::timeout_of(std::uint64_t id) const {
    return state_->transfers.at(id).timeout();
}

void HttpClient::avoid(const std::string& server, const HttpAnswer& answer, bool apart) {
    state_->pools.at(apart ? 1 : 0).reset();
    if (const std::string host = host_of(server); NameCache::needs_lookup(host)) {
        state_->names.avoid(host, answer.address);
        state_->names.doubt(host);
    }
}

void HttpClient::hang_up(std::uint64_t id) {
    state_->transfers.erase(id);
}

void HttpClient::close() {
    state_->transfers.clear();
    state_->pools = {};
}

std::optional<std::pair<std::uint64_t, HttpAnswer>> HttpClient::next_answer() {
    auto& transfers = state_->transfers;
    const auto has_ended = [](const auto& item) { return item.second.has_answer(); };
    if (std::ranges::none_of(transfers, has_ended)) state_->perform();
    for (auto& [id, transfer] : transfers) {
        if (auto line = transfer.next_line()) return std::pair(id, std::move(*line));
        std::optional<HttpAnswer> answer = transfer.answer();
        if (!answer) continue;
        if (answer->status == 0 && NameCache::needs_lookup(transfer.host()))
            state_->names.doubt(transfer.host());
        if (answer->status != 0) state_->note_answer(transfer, answer->status);
        std::pair ended(id, std::move(*answer));
        transfers.erase(ended.first);
        return ended;
    }
    return std::nullopt;
}

void HttpClient::wait(LocalTime until, int other) {
    // The timeout of poll() does not count a suspension either, so it is kept short.
    const LocalTime now = boot_time();
    until = std::min(until, now + seconds(1));
    for (const auto& [id, transfer] : state_->transfers)
        until =
            std::min(until, transfer.is_held_back() ? now + milliseconds(10) : transfer.limit());
    const auto timeout = static_cast<int>((std::max(until, now) - now).ns / million + 1);
    std::array<curl_waitfd, 2> sources{
        {{state_->names.descriptor(), CURL_WAIT_POLLIN, 0}, {other, CURL_WAIT_POLLIN, 0}}};
    static_cast<void>(
        curl_multi_poll(state_->connections, sources.data(), other >= 0 ? 2 : 1, timeout, nullptr));
    state_->names.acknowledge();
}

}  // namespace lockstep::serve
