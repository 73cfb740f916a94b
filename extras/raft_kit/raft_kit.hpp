#pragma once

#include "extras/raft_kit/bytes.hpp"
#include "extras/raft_kit/c_heap.hpp"
#include "extras/raft_kit/log_store.hpp"
#include "tools/program/lockstep.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

/// Tests your Raft library (docs/other-locks/test-your-raft.md). You write a binding: a class
/// derived from Server, which calls your library and gives it the IO of a Host. Lockstep adds a
/// lock service on top, clients, an operator, faults, scenarios and properties.
///
///     int main(int argc, char** argv) {
///         lockstep::raft_kit::add_raft<MyServer>("my-raft", {.messages = {"vote", "append"}});
///         return lockstep::cli_main(argc, argv);
///     }
///
/// Installed as <lockstep/raft_kit.hpp>. Link with lockstep::raft_kit.
///
/// The contract:
///
/// * One Server object is one life of a server. A crash destroys it at any moment, even inside a
///   blocking sync, which an exception then unwinds. Only the disk survives.
/// * The kit makes one call at a time: a step. Functions that you give to Host::post or
///   LogStore::sync are steps, too. Use the Host only in steps, not in constructor or destructor.
/// * `status`, `voters` and `members_after` are also called inside a step, when you write to the
///   log or apply an entry. They must only read.
/// * Messages may be lost, delayed, repeated and reordered, but never changed.
/// * Take time and random numbers from the Host, and keep no static state.
namespace lockstep::raft_kit {

/// Who belongs to the group.
struct Members {
    std::set<ServerId> voters;
    std::set<ServerId> learners{};  ///< get the log, but do not vote
    std::set<ServerId> idle{};      ///< members that neither get the log nor vote
    /// During joint consensus: the former voters, of whom a majority is needed, too.
    std::set<ServerId> outgoing{};
    bool operator==(const Members&) const = default;
};

/// The settings of one server in one run. Pass on those that your library has.
struct Config {
    ServerId self = 0;
    /// The first voters. If this server is not one of them, it starts with an empty log, and must
    /// not campaign until it is added.
    std::set<ServerId> founders;
    /// A follower campaigns after a random time in this range. In the kit's scenarios, the maximum
    /// is at least twice the minimum.
    Duration election_min;
    Duration election_max;
    Duration heartbeat;
    std::uint64_t snapshot_every = 0;  ///< entries between two snapshots
    std::uint64_t tail_entries = 0;    ///< entries that stay in the log behind a snapshot
    std::uint64_t append_entries = 0;  ///< the most entries in one message
    bool pre_vote = false;             ///< never true without Library::pre_vote
};

/// What the kit offers to one life of one server.
class Host {
public:
    virtual ~Host() = default;

    virtual const Config& config() const = 0;
    /// The whole scenario, for your own settings: `my_setting.in(host.settings())`.
    virtual const scenario::Resolved& settings() const = 0;
    /// Has the monotonic clock `now()`, the random numbers `prng()`, and `disk()`.
    virtual sim::Process& process() = 0;
    LocalTime now() { return process().now(); }

    virtual LogStore& store() = 0;
    /// Use this in place of `store`, with Library::own_files.
    virtual LogReport& report() = 0;

    /// `kind` is a position in Library::messages. A message to server 0 is dropped. Any other id
    /// that no server of the run has violates RAFT-9.
    virtual void send(ServerId to, std::size_t kind, std::string_view bytes) = 0;
    /// Calls the function in a step of its own, after the steps that already wait.
    virtual void post(std::function<void()> step) = 0;
    /// Moves the next tick. Otherwise it comes half a heartbeat after the last one.
    virtual void tick_at(LocalTime at) = 0;
    /// Blocks this step until `done` returns true, for a library with files of its own. The
    /// callback of the disk that makes it true must call `wake`.
    virtual void block_until(const std::function<bool()>& done) = 0;
    virtual void wake() = 0;
    /// Blocks this step for a time, as slow code would. Do not use Process::sleep or Process::wait.
    virtual void sleep(Duration span) = 0;

    /// The state machine. Apply each committed command of Server::propose, in the order of the log.
    /// Leave out your library's own entries. The kit answers the clients.
    virtual void apply(Index index, std::string_view command) = 0;
    virtual Bytes snapshot() = 0;
    /// Replaces the state by a snapshot's. Each life begins with the empty state.
    virtual void restore(std::string_view state) = 0;

    /// Adds a line to the story.
    virtual void note(std::string_view text) = 0;
    /// Checks a promise of your own, which OWN-1 judges.
    virtual void check(std::string_view promise, bool holds, std::string_view evidence) = 0;
    /// The library has given up. This violates AVAIL-1, unless its disk has failed or the server
    /// was removed. The server gets no more steps, and is restarted.
    virtual void shut_down(std::string_view reason) = 0;
};

/// What a server believes now.
struct Status {
    std::uint64_t term = 0;
    bool leads = false;
    ServerId leader = 0;  ///< where to send clients; zero if unknown
    Index commit = 0;     ///< may begin at zero in each life
};

/// What the operator asks of a leader.
enum class Change : std::uint8_t {
    Add,      ///< make a new server a member; it need not vote yet
    Promote,  ///< make a member a voter
    Demote,   ///< make a voter a learner, or idle
    Remove,   ///< may name the leader; if you refuse that, the kit transfers leadership first
};

/// Your binding.
class Server {
public:
    virtual ~Server() = default;

    /// The first step. The store has what survived. If it is empty and this server is one of
    /// Config::founders, create the group. Founders may store the same entries, or install the same
    /// snapshot, in a term that nobody will lead.
    virtual void start() = 0;
    virtual void receive(ServerId from, std::size_t kind, std::string_view bytes) = 0;
    virtual void tick() = 0;
    /// Appends a command, or returns false. Called only while the server leads.
    virtual bool propose(std::string_view command) = 0;
    virtual Status status() const = 0;

    /// The connection to the peer broke. Messages to it may be lost.
    virtual void link_reset(ServerId /*peer*/) {}

    /// With Library::transfers: begins to hand leadership to a voter, or returns false. Like
    /// `change`, it may be called again at any time, also while an earlier request is under way.
    virtual bool transfer(ServerId /*to*/) { return false; }
    /// With Library::changes_members: begins the change, or returns false. The kit sees in the log
    /// when it is done, and asks again until then.
    virtual bool change(Change /*change*/, ServerId /*server*/) { return false; }
    /// With Library::changes_members: if the entry changes the members, changes them likewise.
    /// `members` are those before the entry.
    virtual void members_after(const Entry& /*entry*/, Members& /*members*/) const {}
    /// The voters on which the library counts now. If you tell them, RAFT-9 checks at elections and
    /// commits that the server's log names them, now or earlier.
    virtual std::set<ServerId> voters() const { return {}; }
};

/// What a message promises to its receiver. Most messages promise nothing.
struct Promise {
    std::uint64_t term = 0;  ///< of the message
    bool vote = false;       ///< the sender votes for the receiver; false for a pre-vote
    Index stored = 0;        ///< the sender has stored the receiver's log up to this entry
};

/// What your library can do, and what it promises.
struct Library {
    std::string about = "a lock on a Raft library";  ///< one line for `list`
    /// The names of the kinds of messages, for faults and stories: a to z, 0 to 9 and -.
    std::vector<std::string> messages = {"raft-message"};
    /// Returns the fields of a message for stories, such as "term=3 index=7". May be null.
    std::string (*describe)(std::size_t kind, std::string_view bytes) = nullptr;

    /// The library can hold pre-votes, and refuses them while it hears a leader. Scenarios draw
    /// Config::pre_vote. Without it, AVAIL-2 is not judged.
    bool pre_vote = false;
    bool transfers = false;
    bool changes_members = false;
    bool demotes = false;   ///< Change::Demote works
    bool readmits = false;  ///< a removed server may be added again, with its id and its log
    /// New members count when their entry is committed or applied, not when it is appended.
    bool members_at_commit = false;
    bool takes_failed_writes = false;  ///< see LogStore
    bool own_files = false;            ///< see LogReport

    /// Properties that are not judged, such as "AVAIL-3".
    std::vector<std::string> not_promised = {};
    std::vector<world::SettingFace> settings = {};  ///< your own, for [service_settings]

    /// Reads the promise in a message. The kit then checks at each vote and acknowledgement that a
    /// power loss would keep it. If this is null, the kit checks only at elections and commits.
    Promise (*promise)(std::size_t kind, std::string_view bytes) = nullptr;
};

using MakeServer = std::function<std::unique_ptr<Server>(Host&)>;

/// Adds a lock service on your library to the program, as add_service does. If it is the first
/// service, `explore` and `gate` run the kit's scenarios that fit. Throws std::invalid_argument if
/// the name or the description is wrong.
void add_raft(const std::string& name, MakeServer make, Library library = {});

/// The same for a binding whose constructor takes the Host.
template <class Binding>
void add_raft(const std::string& name, Library library = {}) {
    add_raft(name, [](Host& host) { return std::make_unique<Binding>(host); }, std::move(library));
}

}  // namespace lockstep::raft_kit
