// ZooKeeper, with the lock of its documentation: an ephemeral sequential node, which waits for the
// one before it (https://zookeeper.apache.org/doc/r3.8.0/recipes.html#sc_recipes_Locks).
#ifdef LOCKSTEP_HAS_ZOOKEEPER
#include "core/base/format.hpp"
#include "extras/real/engine/common/clock.hpp"
#include "extras/real/live/own/service.hpp"

#include <algorithm>
#include <array>
#include <mutex>
#include <netdb.h>
#include <span>
#include <string_view>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>
#include <utility>
#include <zookeeper/zookeeper.h>

namespace lockstep::real::live {
namespace {

/// The data of nodes that a test has made, so that no other nodes are deleted.
constexpr const char* mark = "lockstep live";
constexpr Duration look_every = milliseconds(10);
constexpr Duration longest_connect = seconds(5);
constexpr Duration longest_clean = seconds(30);

/// Sends a word to a server, and returns the answer. Waits at most `timeout` for each step.
std::string ask(const std::string& endpoint, const std::string& word, Duration timeout) {
    const std::size_t colon = endpoint.rfind(':');
    addrinfo wanted{};
    wanted.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (colon == endpoint.npos || ::getaddrinfo(endpoint.substr(0, colon).c_str(),
                                                endpoint.c_str() + colon + 1, &wanted, &found) != 0)
        return "";
    const Descriptor connection(::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const int socket = connection.get();
    const timeval wait{timeout.ns / 1'000'000'000, timeout.ns % 1'000'000'000 / 1'000};
    ::setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &wait, sizeof wait);
    ::setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &wait, sizeof wait);  // also for connecting
    std::string answer;
    if (::connect(socket, found->ai_addr, found->ai_addrlen) == 0 &&
        ::send(socket, word.data(), word.size(), MSG_NOSIGNAL) > 0) {
        std::array<char, 1024> block{};
        for (ssize_t n; (n = ::recv(socket, block.data(), block.size(), 0)) > 0;)
            answer.append(block.data(), static_cast<std::size_t>(n));
    }
    ::freeaddrinfo(found);
    return answer;
}

/// A session of the C library, which keeps it alive with pings.
class ZooKeeperSession {
public:
    ZooKeeperSession(const std::string& servers, const Access& access, Duration ttl) {
        zoo_set_debug_level(static_cast<ZooLogLevel>(0));
        handle_ = zookeeper_init(servers.c_str(), nullptr, static_cast<int>(ttl.ns / 1'000'000),
                                 nullptr, nullptr, 0);
        const std::string user = access.user + ":" + access.password;
        if (handle_ != nullptr && !access.user.empty())
            zoo_add_auth(handle_, "digest", user.data(), static_cast<int>(user.size()), nullptr,
                         nullptr);
    }
    ~ZooKeeperSession() {
        if (handle_ != nullptr) zookeeper_close(handle_);
    }
    ZooKeeperSession(const ZooKeeperSession&) = delete;
    ZooKeeperSession& operator=(const ZooKeeperSession&) = delete;

    bool connect() const {
        const std::int64_t give_up = now_ns() + longest_connect.ns;
        while (handle_ != nullptr && now_ns() < give_up) {
            if (zoo_state(handle_) == ZOO_CONNECTED_STATE) return true;
            sleep_for(look_every);
        }
        return false;
    }
    zhandle_t* get() const { return handle_; }
    Duration ttl() const { return milliseconds(zoo_recv_timeout(handle_)); }
    std::string name() const {
        return fmt::format("{:x}", static_cast<std::uint64_t>(zoo_client_id(handle_)->client_id));
    }

private:
    zhandle_t* handle_ = nullptr;
};

class ZooKeeperLock final : public LockClient {
public:
    ZooKeeperLock(std::string servers, const Access& access, const LockOptions& options)
        : servers_(std::move(servers)),
          access_(access),
          ttl_(options.ttl),
          poll_every_(options.poll_every) {}

    bool has_sessions() const override { return true; }
    std::optional<Session> open() override {
        auto session = std::make_shared<ZooKeeperSession>(servers_, access_, ttl_);
        if (!session->connect()) return std::nullopt;
        for (const std::string& node : {root_, lock_})
            zoo_create(session->get(), node.c_str(), mark, std::string_view(mark).size(),
                       &ZOO_OPEN_ACL_UNSAFE, 0, nullptr, 0);
        const std::lock_guard guard(mutex_);
        session_ = std::move(session);
        return Session{session_->name(), session_->ttl()};
    }

    Grant acquire() override {
        const auto session = current();
        std::string path(lock_.size() + 32, '\0');
        const int created =
            zoo_create(session->get(), (lock_ + "/lock-").c_str(), "", 0, &ZOO_OPEN_ACL_UNSAFE,
                       ZOO_EPHEMERAL | ZOO_SEQUENCE, path.data(), static_cast<int>(path.size()));
        if (created != ZOK) return {answer_for(created)};
        node_ = path.c_str();
        const std::string own = node_.substr(node_.rfind('/') + 1);
        for (;;) {
            String_vector nodes{};
            const int listed = zoo_get_children(session->get(), lock_.c_str(), 0, &nodes);
            if (listed != ZOK) return {answer_for(listed)};
            const std::span<char*> names(nodes.data, static_cast<std::size_t>(nodes.count));
            const bool exists = std::ranges::contains(names, own);
            const bool first =
                std::ranges::none_of(names, [&](const char* name) { return name < own; });
            deallocate_String_vector(&nodes);
            if (!exists) return {Answer::No};
            if (first) return {Answer::Ok, std::stoull(own.substr(own.rfind('-') + 1))};
            sleep_for(poll_every_);
        }
    }

    /// The library does not report its pings. A write proves as well that the session lives. A read
    /// does not, because a server answers it without asking the leader.
    Answer renew(const std::string& session) override {
        const auto connection = current();
        if (connection->name() != session) return Answer::Unknown;
        return answer_for(
            zoo_set(connection->get(), lock_.c_str(), mark, std::string_view(mark).size(), -1));
    }

    Answer release() override {
        const int deleted = zoo_delete(current()->get(), node_.c_str(), -1);
        return deleted == ZOK || deleted == ZNONODE ? Answer::Ok : Answer::Unknown;
    }

    bool still_holds() override {
        return zoo_exists(current()->get(), node_.c_str(), 0, nullptr) == ZOK;
    }

private:
    static Answer answer_for(int code) {
        if (code == ZOK) return Answer::Ok;
        return code == ZSESSIONEXPIRED || code == ZINVALIDSTATE ? Answer::No : Answer::Unknown;
    }
    std::shared_ptr<ZooKeeperSession> current() {
        const std::lock_guard guard(mutex_);
        return session_;
    }

    std::string servers_;
    const Access& access_;
    std::string root_ = "/" + access_.prefix;
    std::string lock_ = root_ + "/job";
    Duration ttl_;
    Duration poll_every_;
    std::string node_;
    std::mutex mutex_;
    std::shared_ptr<ZooKeeperSession> session_;  ///< the thread that renews uses it, too
};

class ZooKeeper final : public Remote {
public:
    explicit ZooKeeper(const Access& access) : Remote(access) {}

    bool answers() override {
        problem_ = "no answer; check the address";
        for (const std::string& endpoint : access_.endpoints) {
            const std::string answer = ask(endpoint, "srvr", access_.least_timeout);
            if (!answer.empty())
                problem_ = "it answers, but refuses to open a session or to list /";
            constexpr std::string_view before = "Zookeeper version: ";
            if (answer.starts_with(before)) {
                const std::string rest = answer.substr(before.size());
                access_.version = "ZooKeeper " + rest.substr(0, rest.find_first_of("-, \n"));
            }
            if (answer.contains("Mode: leader")) return true;
        }
        // That question may be forbidden.
        if (!entries()) return false;
        if (access_.version.empty()) access_.version = "ZooKeeper";
        return true;
    }

    std::unique_ptr<LockClient> connect(const LockOptions& options, std::size_t client) override {
        return std::make_unique<ZooKeeperLock>(addresses(client), access_, options);
    }

    std::optional<std::uint64_t> entries() override {
        const ZooKeeperSession session(addresses(0), access_, seconds(5));
        const auto names = children(session, "/");
        if (!names) return std::nullopt;
        // Every ZooKeeper has the first one. An earlier test may have left the other one.
        return std::ranges::count_if(*names, [&](const std::string& name) {
            return name != "zookeeper" && name != access_.prefix;
        });
    }
    bool is_prefix_taken() override {
        const ZooKeeperSession session(addresses(0), access_, seconds(5));
        problem_ = session.connect() ? "" : "no session could be opened";
        if (!problem_.empty()) return true;
        const std::string root = "/" + access_.prefix;
        std::string data(std::string_view(mark).size() + 1, '\0');
        int size = static_cast<int>(data.size());
        const int got = zoo_get(session.get(), root.c_str(), 0, data.data(), &size, nullptr);
        if (got == ZNONODE) return false;
        data.resize(static_cast<std::size_t>(std::max(size, 0)));
        const auto waiting = children(session, root + "/job");
        return got != ZOK || data != mark || (waiting && !waiting->empty());
    }

    void clean(Duration ttl) override {
        const ZooKeeperSession session(addresses(0), access_, seconds(5));
        if (!session.connect()) return;
        const std::string root = "/" + access_.prefix;
        // The node of a client that was killed stays there until its session is over.
        const std::int64_t give_up = now_ns() + std::min(ttl, longest_clean).ns + seconds(2).ns;
        while (zoo_delete(session.get(), (root + "/job").c_str(), -1) == ZNOTEMPTY &&
               now_ns() < give_up)
            sleep_for(look_every);
        zoo_delete(session.get(), root.c_str(), -1);
    }

private:
    static std::optional<std::vector<std::string>> children(const ZooKeeperSession& session,
                                                            const std::string& node) {
        String_vector nodes{};
        if (!session.connect() || zoo_get_children(session.get(), node.c_str(), 0, &nodes) != ZOK)
            return std::nullopt;
        const std::vector<std::string> names(nodes.data, nodes.data + nodes.count);
        deallocate_String_vector(&nodes);
        return names;
    }

    /// Each client begins with another server.
    std::string addresses(std::size_t first) const {
        std::string all;
        const std::size_t count = access_.endpoints.size();
        for (std::size_t i = 0; i < count; ++i)
            all += (i == 0 ? "" : ",") + access_.endpoints[(first + i) % count];
        return all;
    }
};

}  // namespace

RemoteFactory zookeeper_factory() {
    return factory_of<ZooKeeper>();
}

}  // namespace lockstep::real::live

#else
#include "extras/real/live/own/service.hpp"

lockstep::real::live::RemoteFactory lockstep::real::live::zookeeper_factory() {
    return {};
}
#endif
