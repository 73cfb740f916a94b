#include "core/node/links.hpp"

#include "core/node/ask.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::test {
namespace {

using node::LinkId;

/// Member 2 of cluster 7 with one group, at b:1, as release 67e10b6 greets.
constexpr std::string_view released_hello{"\1\0\0\0\7\0\0\0\0\0\0\0\1\0\0\0\2\3b:1", 21};

struct LinkedMember : node::AddressBook {
    LinkedMember(std::uint32_t id, std::string at, node::Addresses in_log,
                 node::LinkSettings settings = {})
        : address(std::move(at)),
          logged(std::move(in_log)),
          links({7, 1, NodeId(id), address}, settings, *this),
          version(settings.version) {}

    node::Addresses addresses() const override { return logged; }

    bool hear(LinkId link, std::string_view frame) {
        return links.on_frame(link, std::as_bytes(std::span(frame)), {}, {}, effects);
    }

    std::string address;
    node::Addresses logged;
    node::Links links;
    std::uint32_t version;
    node::LinkEffects effects;
    std::vector<std::string> received;
    std::vector<NodeId> resets;
};

/// Members whose connections take no time. In each round, all act before any hears of it.
class LinkedMembers {
public:
    LinkedMember& add(std::uint32_t id, const std::string& address, const node::Addresses& logged,
                      std::uint32_t version = node::link_version) {
        return members_.emplace_back(id, address, logged, node::LinkSettings{.version = version});
    }
    void run(Duration span) {
        for (const LocalTime end = now_ + span; now_ < end; now_ = now_ + milliseconds(250)) {
            for (LinkedMember& member : members_) member.links.sweep(now_, member.effects);
            for (int round = 0; round < 8; ++round) {
                std::vector<node::LinkEffects> all;
                for (LinkedMember& member : members_) {
                    member.links.flush(now_, member.effects);
                    all.push_back(std::exchange(member.effects, {}));
                }
                for (std::size_t i = 0; i < all.size(); ++i) carry_out(members_[i], all[i]);
            }
        }
    }
    std::size_t connections() const {
        return static_cast<std::size_t>(std::ranges::count_if(
                   other_end_,
                   [](const auto& ends) {
                       return ends.second.first->links.has(ends.second.second);
                   })) /
               2;
    }

    std::size_t checksums = 0;  ///< how many frames had one

private:
    using End = std::pair<LinkedMember*, LinkId>;

    void carry_out(LinkedMember& from, const node::LinkEffects& effects) {
        from.resets.append_range(effects.resets);
        for (const auto& dial : effects.dials) {
            const auto to = std::ranges::find(members_, dial.address, &LinkedMember::address);
            if (to == members_.end()) continue;  // nobody answers
            const End accepted{&*to, to->links.on_accepted("there", now_, to->effects)};
            other_end_[accepted] = {&from, dial.link};
            other_end_[{&from, dial.link}] = accepted;
            from.links.on_connected(dial.link, to->version);
        }
        for (const auto& send : effects.sends) {
            const auto [to, link] = other_end_.at({&from, send.link});
            checksums += send.checksum ? 1 : 0;
            if (to->links.on_frame(link, send.frame.bytes(), send.checksum, now_, to->effects))
                to->received.emplace_back(send.frame.text());
            from.links.on_unsent(send.link, 0);
        }
        for (const LinkId closed : effects.closes)
            if (const auto end = other_end_.find({&from, closed}); end != other_end_.end())
                end->second.first->links.on_closed(end->second.second, "closed",
                                                   end->second.first->effects);
    }

    std::deque<LinkedMember> members_;
    std::map<End, End> other_end_;
    LocalTime now_;
};

node::Addresses three_addresses() {
    return {{NodeId(1), "a:1"}, {NodeId(2), "b:1"}, {NodeId(3), "c:1"}};
}

}  // namespace

TEST_CASE("links: members that dial each other at once keep one connection") {
    LinkedMembers all;
    LinkedMember& one = all.add(1, "a:1", three_addresses());
    LinkedMember& two = all.add(2, "b:1", three_addresses());
    all.run(seconds(1));
    one.resets.clear();
    two.resets.clear();
    all.run(seconds(10));
    two.links.queue(NodeId(1), node::blob_of("frame"));
    all.run(seconds(1));
    CHECK(all.connections() == 1);
    CHECK(one.received == std::vector<std::string>{"frame"});
    CHECK(one.resets.empty());
    CHECK(two.resets.empty());
}

TEST_CASE("links: a dial for a dead member leaves the link with the member at its address alone") {
    LinkedMembers all;
    LinkedMember& one = all.add(1, "a:1", three_addresses());
    LinkedMember& two = all.add(2, "c:1", three_addresses());
    all.run(seconds(2));
    two.resets.clear();
    for (int turn = 0; turn < 10; ++turn) {
        one.links.queue(NodeId(3), node::blob_of("for three"));
        one.links.queue(NodeId(2), node::blob_of("for two"));
        all.run(milliseconds(250));
    }
    CHECK(two.received == std::vector<std::string>(10, "for two"));
    CHECK(two.resets.empty());
    CHECK(one.resets.back() == NodeId(3));
}

TEST_CASE("links: members that have moved find each other, with nothing to send") {
    using Places = std::vector<std::string>;
    for (const Places& places :
         {Places{"a:1", "x:1", "y:1"}, Places{"b:1", "c:1", "a:1"}, Places{"x:1", "a:1", "b:1"}}) {
        LinkedMembers all;
        for (std::uint32_t id = 1; id <= 3; ++id) all.add(id, places[id - 1], three_addresses());
        all.run(seconds(3));
        INFO(places[0] << places[1] << places[2]);
        CHECK(all.connections() == 3);
    }
}

TEST_CASE("links: whoever accepts greets in version 1, and refuses a dialer of that version") {
    LinkedMember one(1, "a:1", {});
    const LinkId link = one.links.on_accepted("there", {}, one.effects);
    REQUIRE(one.effects.sends.size() == 1);
    CHECK(one.effects.sends[0].frame.text() ==
          std::string_view("\1\0\0\0\7\0\0\0\0\0\0\0\1\0\0\0\1\3a:1", 21));
    CHECK_FALSE(one.hear(link, released_hello));
    CHECK_FALSE(one.links.has(link));
    REQUIRE(one.effects.notes.size() == 1);
    CHECK(one.effects.notes[0].text.ends_with("it runs a release before 0.3.0"));
}

TEST_CASE("links: frames have checksums only if both ends know them, whoever dials") {
    const std::uint32_t dialer = GENERATE(2U, 3U);
    const std::uint32_t dialed = GENERATE(2U, 3U);
    LinkedMembers all;
    LinkedMember& one = all.add(1, "a:1", three_addresses(), dialer);
    LinkedMember& two = all.add(2, "b:1", {}, dialed);
    all.run(seconds(1));
    one.links.queue(NodeId(2), node::blob_of("there"));
    two.links.queue(NodeId(1), node::blob_of("back"));
    all.run(seconds(5));
    CHECK(two.received == std::vector<std::string>{"there"});
    CHECK(one.received == std::vector<std::string>{"back"});
    CHECK(two.resets.empty());
    CHECK((all.checksums > 0) == (dialer == 3 && dialed == 3));
}

TEST_CASE("links: a changed bit in a frame or greeting ends the link") {
    const std::string hello(node::encode_hello({7, 1, NodeId(2), "b:1", NodeId(1), 3}).text());
    const std::string frame = "payroll";
    const std::string both = hello + frame;
    const std::uint32_t checksum = node::checksum_of(std::as_bytes(std::span(frame)));
    // The last bit lies behind the bytes, so nothing changes.
    for (std::size_t bit = 0; bit <= both.size() * 8; ++bit) {
        CAPTURE(bit);
        std::string changed = both + " ";
        changed[bit / 8] = static_cast<char>(changed[bit / 8] ^ (1 << bit % 8));
        LinkedMember one(1, "a:1", {});
        const LinkId link = one.links.on_accepted("there", {}, one.effects);
        one.hear(link, changed.substr(0, hello.size()));
        const auto bytes = std::as_bytes(std::span(changed)).subspan(hello.size(), frame.size());
        const bool is_whole = bit == both.size() * 8;
        CHECK(one.links.on_frame(link, bytes, checksum, {}, one.effects) == is_whole);
        CHECK(one.links.has(link) == is_whole);
    }
}

TEST_CASE("links: silent connections end, and nameless ones make room") {
    LinkedMember one(1, "a:1", {}, {.max_links = 2});
    const LinkId nameless = one.links.on_accepted("there", {}, one.effects);
    const LinkId second = one.links.on_accepted("there", {}, one.effects);
    one.hear(second, node::encode_hello({7, 1, NodeId(2), "", NodeId(1)}).text());
    const LinkId third = one.links.on_accepted("there", {}, one.effects);
    one.hear(third, node::encode_hello({7, 1, NodeId(3), "", NodeId(1)}).text());
    const LinkId refused = one.links.on_accepted("there", {}, one.effects);
    CHECK(one.effects.closes == std::vector{nameless, refused});

    one.links.on_input(third, LocalTime() + seconds(1));
    one.links.sweep(LocalTime() + node::LinkSettings().silence_limit, one.effects);
    CHECK(one.effects.resets == std::vector{NodeId(2)});
    CHECK(one.links.has(third));
}

TEST_CASE("links: a greeting that is cut off, too long or of a later version is refused") {
    const node::Hello own{7, 1, NodeId(1), ""};
    const std::string whole(node::encode_hello({7, 1, NodeId(2), "b:1", NodeId(1)}).text());
    const auto reads = [&](std::string_view bytes) {
        return node::read_hello(std::as_bytes(std::span(bytes)), own).has_value();
    };
    CHECK(reads(whole));
    for (std::size_t size = 0; size < whole.size(); ++size)
        CHECK_FALSE(reads(whole.substr(0, size)));
    CHECK_FALSE(reads(whole + "x"));
    CHECK_FALSE(reads("\3" + whole.substr(1)));
    CHECK_FALSE(reads(node::encode_hello({7, 1, NodeId(2), "b:1\r\n"}).text()));
}

TEST_CASE("links: a slow dial lasts while it makes progress") {
    LinkedMember one(1, "a:1", {{NodeId(2), "b:1"}});
    one.links.sweep({}, one.effects);
    one.links.flush({}, one.effects);
    const LinkId dial = one.effects.dials.at(0).link;
    const Duration limit = node::LinkSettings().dial_limit;
    one.links.on_dial_progress(dial, LocalTime() + limit / 2);
    one.links.sweep(LocalTime() + limit, one.effects);
    CHECK(one.links.has(dial));
    one.links.sweep(LocalTime() + limit * 2, one.effects);
    CHECK_FALSE(one.links.has(dial));
}

TEST_CASE("links: the time limits follow the election timeout") {
    CHECK(node::link_settings_for(seconds(20)).silence_limit == seconds(20));
    CHECK(node::link_settings_for(seconds(20)).sweep_every == node::LinkSettings().sweep_every);
    CHECK(node::link_settings_for(milliseconds(100)).silence_limit == seconds(2));
    CHECK(node::link_settings_for(milliseconds(100)).dial_limit == milliseconds(200));
}

}  // namespace lockstep::test
