#include "serve/daemon/net/stream.hpp"

#include "core/base/format.hpp"
#include "core/node/http.hpp"
#include "serve/common/failure.hpp"
#include "serve/common/time.hpp"
#include "serve/common/trust.hpp"
#include "serve/daemon/net/http_response.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <new>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <span>
#include <sys/socket.h>
#include <system_error>
#include <utility>

namespace lockstep::serve {
namespace {

/// At least one TLS record, so that no input stays in OpenSSL, where the loop cannot see it.
constexpr std::size_t read_at_once = 32'768;

/// A member offers these protocols (ALPN), each after its length. They are readable before the
/// handshake, so it need not queue behind callers. No server selects one; a proxy may take HTTP.
constexpr std::string_view member_protocols = "\x0dlockstep-peer\x08http/1.1";

bool offer_member_protocols(SSL* tls) {
    return SSL_set_alpn_protos(tls, reinterpret_cast<const unsigned char*>(member_protocols.data()),
                               member_protocols.size()) == 0;
}

/// Drops the first `done` bytes, unless moving the rest costs too much. Frees a large buffer.
void compact(std::string& buffer, std::size_t& done, std::size_t kept_capacity) {
    if (done < buffer.size() - done) return;
    buffer.erase(0, std::exchange(done, 0));
    if (buffer.empty() && buffer.capacity() > kept_capacity) buffer.shrink_to_fit();
}

/// Refuses a caller that speaks plain HTTP to a TLS port, in words that it can read.
void refuse_plain_http(int socket) {
    std::string text;
    append_response(text, node::error_response(400, "this server speaks TLS; use https://"),
                    {.keep_alive = false});
    [[maybe_unused]] const auto lost_if_negative =
        ::send(socket, text.data(), text.size(), MSG_NOSIGNAL);
}

}  // namespace

Stream::Stream(Loop& loop, posix::Descriptor socket, const SocketAddress& remote)
    : socket_(std::make_shared<posix::Descriptor>(std::move(socket))),
      remote_(remote),
      // The copies outlive the stream.
      readable_(loop, Watch::For::Reading, socket_->get(), [this] { std::function{on_ready_}(); }),
      writable_(loop, Watch::For::Writing, socket_->get(), [this] { std::function{on_ready_}(); }) {
}

Stream::~Stream() {
    if (step_ != 0) handshakes_->cancel(step_);
}

std::unique_ptr<Stream> Stream::accepted(Loop& loop, posix::Descriptor socket,
                                         const SocketAddress& from, StreamTls tls) {
    auto stream = std::make_unique<Stream>(loop, std::move(socket), from);
    if (tls.context != nullptr && stream->start_tls(tls)) SSL_set_accept_state(stream->tls_.get());
    return stream;
}

Result<std::unique_ptr<Stream>> Stream::dial(Loop& loop, const SocketAddress& to,
                                             const std::string& host, StreamTls tls) {
    posix::Descriptor socket(
        ::socket(to.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const int on = 1;
    if (!socket || ::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) != 0 ||
        (::connect(socket.get(), to.get(), to.size) != 0 && errno != EINPROGRESS))
        return failure(std::generic_category().message(errno));
    auto stream = std::make_unique<Stream>(loop, std::move(socket), to);
    if (tls.context == nullptr) return stream;
    if (!stream->start_tls(tls) || !expect_host(stream->tls_.get(), host) ||
        !offer_member_protocols(stream->tls_.get()))
        return failure("cannot set up TLS");
    SSL_set_connect_state(stream->tls_.get());
    stream->for_member_ = stream->wants_write_ = true;
    return stream;
}

bool Stream::start_tls(StreamTls tls) {
    shaking_ = true;
    context_ = tls.context;
    handshakes_ = tls.handshakes;
    authorities_ = context_->authorities();
    tls_.reset(SSL_new(context_->get()), SSL_free);
    if (!tls_ || SSL_set_fd(tls_.get(), socket_->get()) != 1) {
        problem_ = take_tls_error();
        return false;
    }
    SSL_set_mode(tls_.get(), SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                 SSL_MODE_RELEASE_BUFFERS);
    SSL_set_options(tls_.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);  // requests and frames have lengths
    return true;
}

void Stream::on_ready(std::function<void()> call) {
    on_ready_ = std::move(call);
    readable_.enable(true);
}

void Stream::note_socket_error() {
    if (errno == EAGAIN || errno == EINTR) return;
    problem_ = std::generic_category().message(errno != 0 ? errno : ECONNRESET);
}

void Stream::note_tls_result(const TlsResult& result) {
    wants_write_ = wants_write_ || result.error == SSL_ERROR_WANT_WRITE;
    ended_ = ended_ || result.error == SSL_ERROR_ZERO_RETURN;
    if (result.problem.empty()) return;
    if (result.is_plain_http) refuse_plain_http(socket_->get());
    problem_ = result.problem;
    tls_failed_ = result.error != SSL_ERROR_SYSCALL;
}

/// Returns true once the handshake has succeeded.
bool Stream::shake_hands() {
    if (shaking_ && step_ == 0 && !ended_ && problem_.empty()) queue_step();
    return !shaking_ && problem_.empty();
}

/// Does nothing while the handshake waits for the other side.
void Stream::queue_step() {
    pollfd state{socket_->get(), wants_write_ ? short{POLLOUT} : short{POLLIN}, 0};
    if (::poll(&state, 1, 0) <= 0) return;
    bool is_new = false;
    if (BIO_number_written(SSL_get_wbio(tls_.get())) == 0) {
        std::array<char, 4'096> room;
        const ssize_t count = ::recv(socket_->get(), room.data(), room.size(), MSG_PEEK);
        if (count < 0) note_socket_error();
        if (count == 0) ended_ = true;
        if (ended_ || !problem_.empty()) return;
        const std::string_view hello(room.data(), count > 0 ? static_cast<std::size_t>(count) : 0);
        for_member_ = for_member_ || hello.contains(member_protocols);
        // Plain HTTP begins with its method. Refusing it is cheap, and tells the caller why.
        const bool is_http = BIO_number_read(SSL_get_rbio(tls_.get())) == 0 && !hello.empty() &&
                             hello.front() >= 'A' && hello.front() <= 'Z';
        is_new = !is_http && SSL_is_server(tls_.get()) == 1;
    }
    wants_write_ = false;
    readable_.enable(false);
    step_queued_ = boot_time();
    step_ = handshakes_->add({socket_, tls_, for_member_, is_new},
                             [this](const TlsResult& result) { after_step(result); });
}

void Stream::after_step(const TlsResult& result) {
    held_up_ = held_up(boot_time());
    step_ = 0;
    note_tls_result(result);
    if (result.error == SSL_ERROR_NONE) {
        shaking_ = false;
        role_ = role_of_peer(tls_.get());
        if (SSL_is_server(tls_.get()) == 0 && role_ != CertifiedRole::Server)
            problem_ = "its certificate does not have OU=server";
    }
    std::function{on_ready_}();  // the copy outlives the stream
}

// The limit keeps a caller from gaining time without end, by sending one byte for each step.
Duration Stream::held_up(LocalTime now) const {
    return std::min(step_ == 0 ? held_up_ : held_up_ + (now - step_queued_),
                    Handshakes::longest_wait * 2);
}

std::string Stream::subject() const {
    const X509* const certificate = tls_ ? SSL_get0_peer_certificate(tls_.get()) : nullptr;
    if (certificate == nullptr) return {};
    std::array<char, 512> text{};
    X509_NAME_oneline(X509_get_subject_name(certificate), text.data(),
                      static_cast<int>(text.size()));
    return text.data();
}

std::string Stream::owner() const {
    const X509* const certificate = tls_ ? SSL_get0_peer_certificate(tls_.get()) : nullptr;
    if (certificate == nullptr) return {};
    // The bytes of a subject depend on the string types that its authority has chosen. This text
    // does not, and its escapes keep it unambiguous.
    constexpr unsigned long canonical = XN_FLAG_SEP_COMMA_PLUS | ASN1_STRFLGS_UTF8_CONVERT |
                                        ASN1_STRFLGS_ESC_2253 | ASN1_STRFLGS_ESC_CTRL |
                                        ASN1_STRFLGS_ESC_MSB;
    const std::unique_ptr<BIO, decltype(&BIO_free)> out(BIO_new(BIO_s_mem()), BIO_free);
    if (!out || X509_NAME_print_ex(out.get(), X509_get_subject_name(certificate), 0, canonical) < 0)
        throw std::bad_alloc();
    std::string text(BIO_ctrl_pending(out.get()), ' ');
    BIO_read(out.get(), text.data(), static_cast<int>(text.size()));
    // The hash tells long subjects apart.
    constexpr std::size_t longest_subject = 100;
    constexpr std::size_t bytes_of_hash = 12;
    std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
    if (EVP_Digest(text.data(), text.size(), hash.data(), nullptr, EVP_sha256(), nullptr) != 1)
        throw std::bad_alloc();
    text = text.substr(0, longest_subject) + " #";
    for (const unsigned char byte : std::span(hash).first(bytes_of_hash))
        text += fmt::format("{:02x}", byte);
    return text;
}

bool Stream::trust_is_stale() const {
    return context_ != nullptr && !shaking_ && !finished_ &&
           authorities_ != context_->authorities();
}

/// Returns true if the stream can carry data.
bool Stream::is_usable() {
    if (!shake_hands()) return false;
    if (!trust_is_stale()) return true;
    authorities_ = context_->authorities();
    if (trusts_peer(context_->get(), tls_.get())) return true;
    problem_ = "TLS: its authority is no longer in --tls-ca";
    tls_failed_ = true;
    return false;
}

std::size_t Stream::read_some(std::span<char> room) {
    if (tls_ && !finished_) {
        std::size_t count = 0;
        if (SSL_read_ex(tls_.get(), room.data(), room.size(), &count) != 1)
            note_tls_result(TlsResult::of(tls_.get(), 0));
        return count;
    }
    const ssize_t count = ::recv(socket_->get(), room.data(), room.size(), 0);
    if (count < 0) note_socket_error();
    if (count == 0) ended_ = true;
    return count > 0 ? static_cast<std::size_t>(count) : 0;
}

bool Stream::receive(std::size_t limit) {
    std::array<char, read_at_once> room;
    const std::size_t before = input_.size();
    while (!ended_ && input().size() < limit && is_usable()) {
        const std::size_t count = read_some(room);
        if (finished_) break;
        input_.append(room.data(), count);
        if (count == 0 || (!tls_ && count < room.size())) break;
    }
    listen(limit);
    writable_.enable(wants_write_ && problem_.empty());
    return input_.size() > before;
}

void Stream::listen(std::size_t limit) {
    readable_.enable(step_ == 0 && !ended_ && problem_.empty() && input().size() < limit);
}

void Stream::consume(std::size_t bytes) {
    held_up_ = {};
    consumed_ += bytes;
    compact(input_, consumed_, read_at_once);
}

std::size_t Stream::write_some(std::string_view bytes) {
    if (tls_) {
        std::size_t count = 0;
        if (SSL_write_ex(tls_.get(), bytes.data(), bytes.size(), &count) != 1)
            note_tls_result(TlsResult::of(tls_.get(), 0));
        return count;
    }
    const ssize_t count = ::send(socket_->get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (count < 0) note_socket_error();
    wants_write_ = std::cmp_less(count, bytes.size());
    return count > 0 ? static_cast<std::size_t>(count) : 0;
}

void Stream::flush() {
    if (!shaking_) wants_write_ = false;
    while (is_usable() && unsent() > 0 && !wants_write_) {
        const std::size_t count = write_some(std::string_view(output_).substr(sent_));
        if (count == 0) break;
        sent_ += count;
    }
    compact(output_, sent_, read_at_once);
    writable_.enable(wants_write_ && problem_.empty());
}

void Stream::finish() {
    if (tls_ && !shaking_ && problem_.empty() && SSL_shutdown(tls_.get()) < 0) ERR_clear_error();
    if (tls_failed_) problem_.clear();  // the socket still works
    finished_ = true;
    shaking_ = wants_write_ = tls_failed_ = false;
    consume(input().size());
    output_.clear();
    sent_ = 0;
    if (::shutdown(socket_->get(), SHUT_WR) != 0) note_socket_error();
}

}  // namespace lockstep::serve
