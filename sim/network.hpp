#pragma once

#include "core/base/codec.hpp"
#include "sim/envelope.hpp"
#include "sim/event_queue.hpp"
#include "sim/slab.hpp"
#include "sim/types.hpp"

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

namespace lockstep::sim {

class World;
struct Link;

/// How long a message takes: uniform in [min, max]. With a chance of `tail_ppm`, an exponential
/// delay with the mean `tail` is added. All calculations use integers.
struct DelayModel {
    Duration min = microseconds(200);
    Duration max = milliseconds(2);
    std::uint32_t tail_ppm = 0;
    Duration tail = milliseconds(0);
    bool operator==(const DelayModel&) const = default;
};

struct LinkModel {
    LinkMode mode = LinkMode::Ordered;
    DelayModel delay;
    /// Chance of a loss on a datagram link. On an ordered link, a loss only delays the message,
    /// because it is sent again.
    std::uint32_t loss_ppm = 0;
    /// Only for datagram links. One copy in four arrives seconds late.
    std::uint32_t duplicate_ppm = 0;
    /// Only for datagram links: the chance of an extra delay that lets later messages overtake.
    std::uint32_t reorder_ppm = 0;
    /// Ordered links retry unacknowledged data for this long. Then the connection is reset.
    Duration connection_timeout = seconds(5);
    /// Only for ordered links: an idle end can stay unaware that its connection is gone.
    bool half_open = false;
    /// The link needs this time to send 1,024 bytes. It sends one message after the other.
    Duration per_kib{};
    bool operator==(const LinkModel&) const = default;
};

/// A message that is in flight, or in the inbox of its destination.
struct InFlight {
    Envelope envelope;
    SimTime arrives;
    std::uint64_t sequence = 0;  ///< of its entry in the event queue; zero if none
    Link* link = nullptr;
    std::uint32_t next = 0;   ///< the message sent after it on an ordered link
    std::uint32_t epoch = 0;  ///< number of its connection
    bool ordered = false;
    bool held = false;     ///< held back by a cut, and has not arrived since
    bool unacked = false;  ///< in the inbox of a process whose kernel is frozen
};

/// Tells one end of a connection that the connection is gone. The notice is in flight to this end.
struct ResetNotice {
    bool pending = false;
    bool waits = false;          ///< held back by a cut
    SimTime latest;              ///< this end learns of the reset at this time at the latest
    std::uint64_t sequence = 0;  ///< of its entry in the event queue; zero if none
    bool idle = false;           ///< half-open links: this end has no data that could time out
};

/// Values that faults add to the model of a link.
struct LinkTrouble {
    std::int64_t loss_ppm = 0;
    std::int64_t duplicate_ppm = 0;
    std::int64_t reorder_ppm = 0;
    Duration delay;
};

/// One direction between two processes.
struct Link {
    struct KindTrouble {
        std::uint16_t kind;
        LinkTrouble trouble;
        std::uint64_t order;
    };
    static constexpr std::uint32_t none = UINT32_MAX;

    ProcessId from;
    ProcessId to;
    Link* back = nullptr;  ///< the other direction
    LinkModel model;
    bool own_model = false;
    std::int64_t loss_trouble = 0;
    std::int64_t duplicate_trouble = 0;
    std::int64_t reorder_trouble = 0;
    Duration extra_delay;
    // The model's values and all troubles added up.
    std::uint32_t loss_ppm = 0;
    std::uint32_t duplicate_ppm = 0;
    std::uint32_t reorder_ppm = 0;
    std::uint32_t cuts = 0;
    std::uint32_t holes = 0;  ///< number of black holes
    SimTime last_sent{-1};
    std::uint32_t ordinal = 0;  ///< of the last message among those sent at `last_sent`

    std::uint64_t word() const { return (std::uint64_t{from.value} << 32) | to.value; }

    // For ordered links: the state of this direction of the connection.
    bool plain = false;       ///< no cut, hole or notice, and the kernels of both ends run
    std::uint32_t epoch = 1;  ///< number of the connection, the same for both directions
    bool open = false;        ///< something was sent over this connection
    bool starved = false;     ///< all retransmissions of the first message in flight will be lost
    std::uint32_t first = none;  ///< messages in flight, in the order in which they were sent
    std::uint32_t last = none;
    SimTime last_arrival;
    /// When the oldest message was sent that has arrived but cannot be acknowledged yet.
    SimTime delivered_unacked = SimTime::never();
    SimTime timeout_queued = SimTime::never();
    std::uint64_t timeout_sequence = 0;
    ResetNotice notice;                ///< tells `to` that its connection with `from` is gone
    SimTime busy_until{};              ///< when the last byte of the last message leaves
    std::vector<KindTrouble> of_kind;  ///< troubles of one kind of message
};

/// Directed links between processes. The two links of a pair are made when they are first needed.
///
/// Ordered links behave like TCP. Each pair of processes has one connection at a time. Data arrives
/// in the order in which it was sent. A cut holds messages. They are sent again when the cut heals.
/// The connection is reset if data stays unacknowledged for the timeout. This happens if a cut
/// stops the data or its acknowledgements, or if the other end's kernel is frozen
/// (ClockMode::Frozen). A reset loses everything that is in flight in either direction, and both
/// ends learn of it. A crash of one end also resets the connection. But the other end learns this
/// only when a notice arrives, and everything that it sends until then is lost, too. If the notice
/// meets a cut, it arrives when the cut heals or after the timeout. The next message after that
/// opens a new connection. Nothing of the old connection arrives any more.
///
/// With LinkModel::half_open, an end without unacknowledged data learns nothing if the other end
/// times out, loses power, or is killed behind a cut that outlasts the timeout. It learns of the
/// reset when it sends. A new connection of the other end does not tell it about the old one.
///
/// Datagram links lose messages that meet a cut, when they are sent or when they arrive.
///
/// A black hole swallows everything that is sent into it, on links of both modes. It behaves like a
/// middlebox that acknowledges data and then loses it. The connection stays up for later messages,
/// and neither end ever learns of the loss. Messages that were already on their way still arrive.
class Network {
public:
    using Trouble = LinkTrouble;
    /// How faults affect a link.
    enum class Health : std::uint8_t {
        Good,
        Troubled,  ///< messages are lost, delayed or reordered
        Cut,       ///< no message gets through
    };

    explicit Network(World& world) : world_(world) {}
    Network(const Network&) = delete;
    Network& operator=(const Network&) = delete;

    /// Makes the links between the two, unless they exist.
    void connect(ProcessId a, ProcessId b) { link(a, b); }
    bool has_link(ProcessId a, ProcessId b) const { return find(a, b) != nullptr; }
    /// Returns the processes to which this one has links, in ascending order.
    const std::vector<ProcessId>& peers_of(ProcessId p) const { return ends_[p.value].peers; }
    /// Calls the function for each pair that gets its links from now on.
    void on_new_links(std::function<void(ProcessId, ProcessId)> call) {
        on_new_links_ = std::move(call);
    }
    /// Applies to messages that are sent from now on.
    void set_model(ProcessId from, ProcessId to, const LinkModel& model);
    /// Sets the model of all links that have no model of their own.
    void set_default(const LinkModel& model);
    const LinkModel& model(ProcessId from, ProcessId to) const { return link(from, to).model; }
    /// Cuts one direction. Ordered links then hold messages, datagram links lose them. Cuts nest:
    /// the link works again after as many calls of `heal`.
    void cut(ProcessId from, ProcessId to);
    void heal(ProcessId from, ProcessId to);
    bool is_cut(ProcessId from, ProcessId to) const { return link(from, to).cuts > 0; }
    /// Everything that is sent in this direction vanishes, and no process learns of it. Holes nest.
    void open_hole(ProcessId from, ProcessId to);
    void close_hole(ProcessId from, ProcessId to);
    /// Adds trouble to the link's model. With `sign` -1, removes it again.
    void add_trouble(ProcessId from, ProcessId to, const Trouble& trouble, std::int64_t sign);
    /// The same, but only for messages of one kind, until `forget_trouble` is called with this
    /// `order`.
    void add_trouble_of(std::uint16_t message_kind, ProcessId from, ProcessId to,
                        const Trouble& trouble, std::uint64_t order);
    void forget_trouble(std::uint64_t order);
    Health health(ProcessId from, ProcessId to) const;
    /// True if the link is ordered, and its connection has carried a message.
    bool is_connected(ProcessId a, ProcessId b) const { return link(a, b).open || link(b, a).open; }
    /// Resets the connection as a middlebox would. Both ends learn of it in steps of the current
    /// instant. Does nothing if no connection is open.
    void reset_connection(ProcessId a, ProcessId b);
    /// The same, except that a half-open end without unacknowledged data learns nothing.
    void time_out_connection(ProcessId a, ProcessId b);
    using Dropped = std::function<void(ProcessId from, ProcessId to)>;
    /// Loses the next message of this kind on the link, then calls `dropped` once. Process 0 means
    /// any process. One `order` may wait on several links: the first loss ends the wait on all of
    /// them.
    void drop_next(std::uint16_t message_kind, ProcessId from, ProcessId to, std::uint64_t order,
                   Dropped dropped);
    /// Cancels a `drop_next`.
    void forget_drop(std::uint64_t order);
    /// True if all messages that a cut held back have arrived or are lost.
    bool drained() const { return held_ == 0; }
    /// Returns when all messages in flight on ordered links will have arrived, if nothing changes.
    /// Messages that are sent from now on arrive later.
    SimTime latest_arrival() const;
    /// The same for one direction between two processes.
    SimTime latest_arrival(ProcessId from, ProcessId to) const;
    std::uint64_t sent() const { return sent_; }  ///< messages since the beginning of the run
    /// Messages in flight or in inboxes.
    std::size_t in_flight() const { return messages_.in_use(); }

private:
    friend class World;
    friend class Process;

    struct Drop {
        std::uint16_t kind;
        ProcessId from;
        ProcessId to;
        std::uint64_t order;
        Dropped dropped;
    };
    struct End {
        /// By the other process, whose number is not higher. So a client has a slot for each
        /// server, and none for other clients.
        std::vector<std::unique_ptr<std::array<Link, 2>>> pairs;
        std::vector<ProcessId> peers;
    };

    // For the world.
    void add_process();
    /// The payload of the next message. Fill it, and call send_draft at once.
    Payload& draft() { return messages_[messages_.next()].envelope.payload; }
    void send_draft(ProcessId from, ProcessId to);
    void send(ProcessId from, ProcessId to, Payload&& payload) {
        draft() = std::move(payload);
        send_draft(from, to);
    }
    void arrive(const QueueEntry& entry);
    void meet_cut(QueueEntry entry, std::uint32_t detail);
    void timeout(const QueueEntry& entry);
    void notice(const QueueEntry& entry);
    void on_start(ProcessId p);
    void on_crash(ProcessId p, CrashKind how = CrashKind::Kill);
    void on_freeze(ProcessId p);
    void on_thaw(ProcessId p);
    void refresh_all(ProcessId p);

    // For processes. Their inboxes store the slots of messages.
    InFlight& message(std::uint32_t slot) { return messages_[slot]; }
    /// Returns false if the connection was reset before the receiver's kernel acknowledged the
    /// message.
    bool still_valid(std::uint32_t slot) const;
    void release(std::uint32_t slot) {
        InFlight& message = messages_[slot];
        if (message.held) --held_;
        message.held = false;
        message.sequence = 0;
        discard(message, slot);
    }
    /// Releases a message that was delivered.
    void discard(InFlight& message, std::uint32_t slot) {
        message.envelope.payload.reset();
        messages_.give_back(slot);
    }

    [[gnu::always_inline]] Link* find(ProcessId from, ProcessId to) const {
        const bool rises = from < to;
        const std::uint32_t low = rises ? from.value : to.value;
        const std::uint32_t high = rises ? to.value : from.value;
        if (high >= ends_.size() || low >= ends_[high].pairs.size()) return nullptr;
        std::array<Link, 2>* pair = ends_[high].pairs[low].get();
        return pair != nullptr ? &(*pair)[rises ? 1 : 0] : nullptr;
    }
    const Link& link(ProcessId from, ProcessId to) const {
        const Link* found = find(from, to);
        return found != nullptr ? *found : unused_;
    }
    [[gnu::always_inline]] Link& link(ProcessId from, ProcessId to) {
        Link* found = find(from, to);
        return found != nullptr ? *found : make_links(from, to);
    }
    Link& make_links(ProcessId from, ProcessId to);
    static Link& back(const Link& of) { return *of.back; }
    static void combine(Link& link);
    static void add(Link& link, const Trouble& trouble, std::int64_t sign);
    void note_kinds() { kinds_matter_ = !drops_.empty() || !of_kind_.empty(); }
    bool drop_asked(const Envelope& message);
    static Trouble trouble_of(const Link& link, std::uint16_t kind);
    void send_with_care(Link& link, std::uint32_t slot, std::uint64_t luck);
    void trace(const InFlight& message, const char* dropped);
    void lose(std::uint32_t slot, const char* why);
    void recode(Payload& payload);
    Duration transmit(Link& link, const Payload& payload);

    void send_datagram(Link& link, std::uint32_t slot, std::uint64_t luck);
    void enqueue(const Link& link, InFlight& message, std::uint32_t slot, std::uint64_t ordinal);
    Duration draw_delay(const Link& link, std::uint64_t luck) const;
    // Versions of `enqueue` and `draw_delay` that are not inlined.
    void queue(Link& link, std::uint32_t slot, std::uint64_t ordinal);
    Duration delay(const Link& link, std::uint64_t luck) const;

    // Connections.
    void send_ordered(Link& link, InFlight& message, std::uint32_t slot, std::uint64_t luck);
    void tell_hiccup(const Link& link, Duration lasts, bool by_load = false);
    Duration retransmissions(Link& link, std::uint64_t luck);
    bool accept(Link& link, InFlight& message);
    void hold(InFlight& message);
    void keep_behind(Link& link);
    void send_again(Link& link);
    bool loses_all(const Link& link, const Envelope& message) const;
    void revive(Link& link);
    void watch(Link& link);
    void refresh(Link& link);
    bool stuck(const Link& link);
    SimTime oldest_unacked(const Link& link) const;
    void break_connection(Link& one, Link& other);
    void lose_in_flight(Link& link);
    void tell(Link& link, SimTime at, SimTime latest);
    void tell_after_delay(Link& link);
    void give_notice(Link& link);
    bool may_stay_unaware(const Link& link);
    void leave_unaware(Link& link);
    void probe_old_connection(Link& link);
    void meet_new_connection(Link& link);

    World& world_;
    std::vector<End> ends_ = std::vector<End>(1);  ///< by process
    Link unused_;  ///< the state of each link that has not been made
    std::function<void(ProcessId, ProcessId)> on_new_links_;
    Slab<InFlight> messages_;
    std::vector<Drop> drops_;
    std::vector<std::pair<std::uint64_t, Link*>> of_kind_;  ///< by the order of each KindTrouble
    bool kinds_matter_ = false;  ///< some fault affects only one kind of message
    std::uint64_t held_ = 0;
    std::uint64_t sent_ = 0;
    bool recode_ = false;
    bool traced_ = false;
    Writer scratch_;
};

}  // namespace lockstep::sim
