// The messages are those of etcd's api/etcdserverpb/rpc.proto. All are shorter than 128 bytes, so
// each length and number takes one byte.
#include "tests/bench/service/transport.hpp"

#include <array>
#include <nghttp2/nghttp2.h>
#include <stdexcept>
#include <utility>

namespace lockstep::bench {
namespace {

constexpr int shared_lease = 1;  // script/lib/service_bench.py grants it
constexpr std::size_t grpc_prefix = 5;

std::string number_field(int field, int value) {
    return {static_cast<char>(field << 3), static_cast<char>(value)};
}

std::string bytes_field(int field, const std::string& bytes) {
    if (bytes.size() > 127) throw std::runtime_error("a message is too long");
    return std::string{static_cast<char>(field << 3 | 2), static_cast<char>(bytes.size())} + bytes;
}

/// True if the field after the response's header, `succeeded` or `deleted`, is 1.
bool reports_success(std::string_view response) {
    constexpr std::size_t header_at = grpc_prefix + 2;
    if (response.size() < header_at) return false;
    const std::size_t end = header_at + static_cast<unsigned char>(response[header_at - 1]);
    return end <= response.size() && response.substr(end).starts_with(number_field(2, 1));
}

nghttp2_nv header(std::string_view name, std::string_view value) {
    const auto bytes = [](std::string_view text) {
        return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
    };
    return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

void check(ssize_t result) {
    if (result < 0) throw std::runtime_error(nghttp2_strerror(static_cast<int>(result)));
}

class GrpcTransport final : public Transport {
public:
    GrpcTransport(std::uint16_t port, std::size_t clients) : connection_(port), calls_(clients) {
        nghttp2_session_callbacks* callbacks = nullptr;
        check(nghttp2_session_callbacks_new(&callbacks));
        nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
        nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
        nghttp2_session* session = nullptr;
        const int result = nghttp2_session_client_new(&session, callbacks, this);
        nghttp2_session_callbacks_del(callbacks);
        check(result);
        session_.reset(session);
        check(nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, nullptr, 0));
    }

    void acquire(std::size_t client, const std::string& lock) override {
        const std::string never_created =
            number_field(2, 1) + bytes_field(3, lock) + number_field(5, 0);
        const std::string put =
            bytes_field(2, bytes_field(1, lock) + number_field(3, shared_lease));
        submit(client, "/etcdserverpb.KV/Txn", bytes_field(1, never_created) + bytes_field(2, put));
    }
    void release(std::size_t client, const std::string& lock) override {
        submit(client, "/etcdserverpb.KV/DeleteRange", bytes_field(1, lock));
    }

    std::vector<std::size_t> receive() override {
        flush();
        std::string bytes;
        connection_.receive(bytes);
        check(nghttp2_session_mem_recv(
            session_.get(), reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size()));
        for (const std::size_t client : closed_)
            if (!reports_success(calls_[client].response))
                throw std::runtime_error("etcd refused a call");
        return std::exchange(closed_, {});
    }

private:
    struct Call {
        std::string unsent;
        std::string response;
    };

    void submit(std::size_t client, std::string_view path, const std::string& message) {
        Call& call = calls_[client];
        call = {std::string(grpc_prefix - 1, '\0') + static_cast<char>(message.size()) + message,
                {}};
        const std::array headers{header(":method", "POST"),
                                 header(":scheme", "http"),
                                 header(":path", path),
                                 header(":authority", "127.0.0.1"),
                                 header("content-type", "application/grpc"),
                                 header("te", "trailers")};
        const nghttp2_data_provider body{{.ptr = &call}, read_body};
        check(nghttp2_submit_request(session_.get(), nullptr, headers.data(), headers.size(), &body,
                                     &call));
    }

    void flush() {
        std::string bytes;
        for (ssize_t size = 1; size > 0;) {
            const std::uint8_t* part = nullptr;
            size = nghttp2_session_mem_send(session_.get(), &part);
            check(size);
            if (size > 0)
                bytes.append(reinterpret_cast<const char*>(part), static_cast<std::size_t>(size));
        }
        connection_.send(bytes);
    }

    static Call* call_of(nghttp2_session* session, std::int32_t stream) {
        return static_cast<Call*>(nghttp2_session_get_stream_user_data(session, stream));
    }
    static ssize_t read_body(nghttp2_session* /*session*/, std::int32_t /*stream*/,
                             std::uint8_t* room, std::size_t size, std::uint32_t* flags,
                             nghttp2_data_source* source, void* /*self*/) {
        std::string& unsent = static_cast<Call*>(source->ptr)->unsent;
        const std::size_t copied = unsent.copy(reinterpret_cast<char*>(room), size);
        if (unsent.erase(0, copied).empty()) *flags |= NGHTTP2_DATA_FLAG_EOF;
        return static_cast<ssize_t>(copied);
    }
    static int on_data(nghttp2_session* session, std::uint8_t /*flags*/, std::int32_t stream,
                       const std::uint8_t* bytes, std::size_t size, void* /*self*/) {
        call_of(session, stream)->response.append(reinterpret_cast<const char*>(bytes), size);
        return 0;
    }
    static int on_close(nghttp2_session* session, std::int32_t stream, std::uint32_t /*error*/,
                        void* self) {
        auto& transport = *static_cast<GrpcTransport*>(self);
        transport.closed_.push_back(
            static_cast<std::size_t>(call_of(session, stream) - transport.calls_.data()));
        return 0;
    }

    Connection connection_;
    std::vector<Call> calls_;
    std::vector<std::size_t> closed_;
    std::unique_ptr<nghttp2_session, decltype(&nghttp2_session_del)> session_{nullptr,
                                                                              nghttp2_session_del};
};

}  // namespace

std::unique_ptr<Transport> to_etcd(std::uint16_t port, std::size_t clients) {
    return std::make_unique<GrpcTransport>(port, clients);
}

}  // namespace lockstep::bench
