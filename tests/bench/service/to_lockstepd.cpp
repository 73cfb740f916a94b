#include "tests/bench/service/transport.hpp"

#include <poll.h>
#include <stdexcept>

namespace lockstep::bench {
namespace {

/// The whole number that follows `label`.
std::uint64_t number_after(const std::string& answer, std::string_view label) {
    const std::size_t at = answer.find(label);
    if (at == std::string::npos)
        throw std::runtime_error("found no " + std::string(label) + " in the answer: " + answer);
    return std::stoull(answer.substr(at + label.size(), 24));
}

bool is_whole(const std::string& answer) {
    constexpr std::string_view empty_line = "\r\n\r\n";
    const std::size_t head = answer.find(empty_line);
    return head != std::string::npos &&
           answer.size() >= head + empty_line.size() + number_after(answer, "Content-Length:");
}

class HttpTransport final : public Transport {
public:
    HttpTransport(std::uint16_t port, std::size_t clients) {
        for (std::size_t i = 0; i < clients; ++i) {
            clients_.push_back({Connection(port), "client-" + std::to_string(i)});
            watched_.push_back({clients_.back().connection.descriptor(), POLLIN, 0});
        }
    }

    void acquire(std::size_t client, const std::string& lock) override {
        clients_[client].acquires = true;
        send(clients_[client], "POST /locks/" + lock + "/acquire", R"("leaseDurationMs":3600000)");
    }
    void release(std::size_t client, const std::string& lock) override {
        clients_[client].acquires = false;
        send(clients_[client], "DELETE /locks/" + lock,
             R"("fencingToken":)" + std::to_string(clients_[client].token));
    }

    std::vector<std::size_t> receive() override {
        const int ready = ::poll(watched_.data(), watched_.size(), Connection::patience_s * 1'000);
        if (ready < 0) throw_errno("poll");
        if (ready == 0) throw std::runtime_error("no answer");
        std::vector<std::size_t> done;
        for (std::size_t i = 0; i < clients_.size(); ++i)
            if (watched_[i].revents != 0 && take_answer(clients_[i])) done.push_back(i);
        return done;
    }

private:
    struct Client {
        Connection connection;
        std::string name;
        std::string answer{};
        std::uint64_t token = 0;  ///< of its last grant
        bool acquires = false;
    };

    static void send(const Client& client, const std::string& call, const std::string& member) {
        const std::string body = R"({"clientId":")" + client.name + "\"," + member + "}";
        client.connection.send(call +
                               " HTTP/1.1\r\nHost: 127.0.0.1\r\n"
                               "Content-Type: application/json\r\nContent-Length: " +
                               std::to_string(body.size()) + "\r\n\r\n" + body);
    }

    static bool take_answer(Client& client) {
        client.connection.receive(client.answer);
        if (!is_whole(client.answer)) return false;
        if (!client.answer.starts_with("HTTP/1.1 200"))
            throw std::runtime_error("lockstepd refused a call: " + client.answer);
        if (client.acquires) client.token = number_after(client.answer, R"("fencingToken":)");
        client.answer.clear();
        return true;
    }

    std::vector<Client> clients_;
    std::vector<pollfd> watched_;
};

}  // namespace

std::unique_ptr<Transport> to_lockstepd(std::uint16_t port, std::size_t clients) {
    return std::make_unique<HttpTransport>(port, clients);
}

}  // namespace lockstep::bench
