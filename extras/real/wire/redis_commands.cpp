#include "extras/real/wire/redis_commands.hpp"

#include "core/base/strings.hpp"
#include "extras/real/wire/decoding.hpp"

#include <algorithm>
#include <charconv>

namespace lockstep::real {
namespace {

/// Those with the flag `readonly` in Redis 7, and those that change only the connection.
constexpr std::string_view reading_commands =
    " bitcount bitfield_ro bitpos dbsize discard dump echo eval_ro evalsha_ro exists expiretime"
    " fcall_ro geodist geohash geopos georadius_ro georadiusbymember_ro geosearch get getbit"
    " getrange hexists hget hgetall hkeys hlen hmget hrandfield hscan hstrlen hvals keys lcs"
    " lindex llen lpos lrange memory mget multi object pexpiretime pfcount psubscribe pttl pubsub"
    " punsubscribe randomkey reset role scan scard sdiff sinter sintercard sismember smembers"
    " smismember sort_ro srandmember sscan ssubscribe strlen subscribe substr sunion sunsubscribe"
    " time touch ttl type unsubscribe unwatch wait waitaof watch xinfo xlen xpending xrange xread"
    " xrevrange zcard zcount zdiff zinter zintercard zlexcount zmscore zrandmember zrange"
    " zrangebylex zrangebyscore zrank zrevrange zrevrangebylex zrevrangebyscore zrevrank zscan"
    " zscore zunion ";

constexpr std::string_view commands_without_keys =
    " acl auth bgrewriteaof bgsave client cluster command config dbsize debug discard echo exec"
    " failover flushall flushdb function hello info keys latency lolwut module monitor multi ping"
    " psubscribe psync pubsub punsubscribe quit randomkey replconf replicaof reset role save scan"
    " script select sentinel shutdown slaveof slowlog swapdb time unwatch wait waitaof ";

/// The positions of the keys among the words of a command.
struct KeyRange {
    std::size_t begin = 1;
    std::size_t end = 2;
    std::size_t step = 1;
};

KeyRange key_range(const std::string& name, const std::vector<std::string_view>& command) {
    const std::size_t size = command.size();
    const auto counted_at = [&](std::size_t at) {
        std::uint32_t count = 0;
        if (at < size) std::from_chars(command[at].begin(), command[at].end(), count);
        return KeyRange{at + 1, at + 1 + count};
    };
    if (is_among(name, commands_without_keys)) return {0, 0};
    if (is_among(name,
                 " del exists mget pfcount pfmerge sdiff sdiffstore sinter sinterstore ssubscribe"
                 " subscribe sunion sunionstore sunsubscribe touch unlink unsubscribe watch "))
        return {1, size};
    if (is_among(name,
                 " blmove brpoplpush copy geosearchstore lcs lmove rename renamenx rpoplpush smove"
                 " zrangestore "))
        return {1, 3};
    if (is_among(name, " blpop brpop bzpopmax bzpopmin ")) return {1, size - 1};
    if (is_among(name, " mset msetnx ")) return {1, size, 2};
    if (is_among(name, " memory object xgroup xinfo ")) return {2, 3};
    if (name == "bitop") return {2, size};
    if (name == "migrate") return {3, 4};
    if (is_among(name, " lmpop sintercard zdiff zinter zintercard zmpop zunion "))
        return counted_at(1);
    if (runs_script(name) || is_among(name, " blmpop bzmpop zdiffstore zinterstore zunionstore "))
        return counted_at(2);
    if (!is_among(name, " xread xreadgroup ")) return {};
    // STREAMS is followed by the keys, and then by an ID for each. A group may have that name, too.
    std::size_t first = name == "xread" ? 1 : 4;
    while (first < size && in_lower_case(command[first++]) != "streams") {
    }
    return first < size ? KeyRange{first, first + (size - first) / 2} : KeyRange{0, 0};
}

}  // namespace

Wire::Words redis_access(const std::vector<std::string_view>& command) {
    const std::string name = in_lower_case(command.front());
    Wire::Words words{.only_reads = is_among(name, reading_commands)};
    if (command.size() > 1 && is_among(name, " zdiffstore zinterstore zunionstore "))
        add_name(words, command[1]);
    const KeyRange keys = key_range(name, command);
    for (std::size_t i = keys.begin; i < std::min(keys.end, command.size()); i += keys.step)
        add_name(words, command[i]);
    if (is_among(name, " georadius georadiusbymember sort "))
        for (std::size_t i = 3; i < command.size(); ++i)
            if (is_among(in_lower_case(command[i - 1]), " store storedist "))
                add_name(words, command[i]);
    return words;
}

bool runs_script(std::string_view name) {
    return is_among(name, " eval eval_ro evalsha evalsha_ro fcall fcall_ro ");
}

}  // namespace lockstep::real
