// RESP 2 and 3, as https://redis.io/docs/latest/develop/reference/protocol-spec/ describes them.
#include "core/base/strings.hpp"
#include "extras/real/wire/decoding.hpp"
#include "extras/real/wire/redis_commands.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <utility>

namespace lockstep::real {
namespace {

using Atoms = std::vector<std::string_view>;

/// A value of RESP, with its nested arrays and maps flattened.
struct RespValue {
    char type = '\0';
    Atoms atoms;  ///< never empty; only the first of very many
};

/// Reads the size of a string or an aggregate.
std::uint32_t resp_size(char type, std::string_view digits) {
    constexpr std::string_view sized = "$=!*~>%|";
    std::uint32_t size = 0;
    const auto [after, error] = std::from_chars(digits.begin(), digits.end(), size);
    if (!sized.contains(type) || after != digits.end() || error != std::errc()) throw Unreadable();
    return size;
}

/// Takes one value off the bytes, and adds its atoms. Returns its type, or 0 if it is not whole.
// NOLINTNEXTLINE(misc-no-recursion): the depth is limited
char take_atoms(std::string_view& bytes, Atoms& atoms, int depth) {
    constexpr std::size_t most_atoms = longest_shown / 2 + 1;
    constexpr int deepest = 32;
    const std::size_t end = bytes.find("\r\n");
    if (end == std::string_view::npos) return 0;
    if (end == 0 || depth > deepest) throw Unreadable();
    const char type = bytes.front();
    const std::string_view line = bytes.substr(1, end - 1);
    bytes.remove_prefix(end + 2);
    const auto is = [type](std::string_view types) { return types.contains(type); };
    const auto add = [&](std::string_view atom) {
        if (atoms.size() < most_atoms) atoms.push_back(atom);
        return type;
    };
    if (is("+-:,#(")) return add(line);
    if (type == '_' || (is("$*") && line == "-1")) return add("nil");
    const std::uint32_t size = resp_size(type, line);
    if (is("$=!")) {
        if (bytes.size() < std::size_t{size} + 2) return 0;
        std::string_view text = bytes.substr(0, size);
        // A verbatim string begins with its format, such as "txt:".
        if (type == '=') text.remove_prefix(std::min<std::size_t>(size, 4));
        bytes.remove_prefix(std::size_t{size} + 2);
        return add(text);
    }
    // An attribute stands before the value that it describes, and is no part of it.
    Atoms attribute;
    for (std::uint64_t left = std::uint64_t{size} * (is("%|") ? 2 : 1); left > 0; --left)
        if (take_atoms(bytes, type == '|' ? attribute : atoms, depth + 1) == 0) return 0;
    if (type == '|') return take_atoms(bytes, atoms, depth + 1);
    return size == 0 ? add("[]") : type;
}

/// Takes one value off the bytes, if it is whole.
std::optional<RespValue> take_value(std::string_view& bytes) {
    std::string_view rest = bytes;
    RespValue value;
    value.type = take_atoms(rest, value.atoms, 0);
    if (value.type == 0) return std::nullopt;
    bytes = rest;
    return value;
}

/// Takes one command off the bytes, if it is whole. An empty one is allowed, and gets no reply.
std::optional<Atoms> take_command(std::string_view& bytes) {
    if (bytes.starts_with('*')) {
        const bool is_empty = bytes.starts_with("*0\r") || bytes.starts_with("*-");
        std::optional<RespValue> value = take_value(bytes);
        if (!value) return std::nullopt;
        return is_empty ? Atoms() : std::move(value->atoms);
    }
    // An inline command is a line of words.
    const std::size_t end = bytes.find('\n');
    if (end == std::string_view::npos) return std::nullopt;
    Atoms words;
    for (std::size_t at = 0; (at = bytes.find_first_not_of(" \r", at)) < end;
         at += words.back().size())
        words.push_back(bytes.substr(at, bytes.find_first_of(" \r\n", at) - at));
    bytes.remove_prefix(end + 1);
    return words;
}

/// Collects the bytes of one direction, and cuts them into messages. It remembers how far it has
/// read, so that a message that comes in many pieces takes linear time.
class RespStream {
public:
    explicit RespStream(bool has_inline_commands) : has_inline_commands_(has_inline_commands) {}

    void add(std::string_view bytes) {
        buffer_.erase(0, std::exchange(taken_, 0));
        add_to_buffer(buffer_, bytes);
    }
    bool is_empty() const { return taken_ == buffer_.size(); }

    /// Returns the next message if it is whole. It stays valid until add().
    std::optional<std::string_view> take() {
        const std::string_view rest = std::string_view(buffer_).substr(taken_);
        const bool is_inline = has_inline_commands_ && !rest.starts_with('*');
        const std::string_view ending = is_inline ? "\n" : "\r\n";
        for (; values_left_ > 0; --values_left_) {
            const std::size_t end = rest.find(ending, std::max(next_line_, searched_));
            if (end == rest.npos) {
                searched_ = rest.empty() ? 0 : rest.size() - 1;
                return std::nullopt;
            }
            const std::size_t begin = std::exchange(next_line_, end + ending.size());
            if (!is_inline) read_line(rest.substr(begin, end - begin));
        }
        if (next_line_ > rest.size()) return std::nullopt;
        taken_ += next_line_;
        values_left_ = 1;
        searched_ = 0;
        return rest.substr(0, std::exchange(next_line_, 0));
    }

private:
    void read_line(std::string_view line) {
        if (line.empty()) throw Unreadable();
        const auto is = [&](std::string_view types) { return types.contains(line[0]); };
        if (is("+-:,#(_") || line.substr(1) == "-1") return;
        const std::uint64_t size = resp_size(line[0], line.substr(1));
        if (is("$=!"))
            next_line_ += size + 2;
        else
            values_left_ += size * (is("%|") ? 2 : 1) + (is("|") ? 1 : 0);
    }

    bool has_inline_commands_;
    std::string buffer_;
    std::size_t taken_ = 0;  ///< where the next message begins; the other offsets count from there
    std::size_t next_line_ = 0;
    std::size_t searched_ = 0;  ///< the next line does not end before this
    std::uint64_t values_left_ = 1;
};

std::string word_of(const Atoms& command, std::size_t at) {
    constexpr std::size_t longest_keyword = 40;
    return at < command.size() ? in_lower_case(command[at].substr(0, longest_keyword)) : "";
}

class RedisWire final : public Wire {
public:
    explicit RedisWire(Secrets& secrets) : secrets_(secrets) {}

    Words request(std::string_view bytes) override {
        sent_.add(bytes);
        while (const std::optional<std::string_view> message = sent_.take()) {
            std::string_view rest = *message;
            if (std::optional<Atoms> command = take_command(rest); command && !command->empty())
                add_command(*std::move(command), *message);
        }
        return draft_.words(sent_.is_empty());
    }

    std::vector<Reply> replies(std::string_view bytes) override {
        received_.add(bytes);
        std::vector<Reply> all;
        while (const std::optional<std::string_view> message = received_.take()) {
            std::string_view rest = *message;
            const std::optional<RespValue> value = take_value(rest);
            if (!value || !completes_reply(*value)) continue;
            all.push_back(reply_of(*value, awaited_.front()));
            all.back().text.add_to_hash(*message);
            awaited_.pop_front();
        }
        return all;
    }

    /// Redis 7 appends the commands that a script has called to its file, and not the script.
    Words changes(std::string_view bytes) override try {
        // Redis works through a long pipeline in parts, and writes after each part.
        constexpr std::ptrdiff_t most_at_once = 4'096;
        const auto oldest = std::views::take(awaited_, most_at_once);
        if (std::ranges::none_of(oldest, &Awaited::runs_script)) return {};
        std::multiset<std::string> plain;
        for (const Awaited& command : oldest)
            plain.insert(command.writes.begin(), command.writes.end());
        Draft changed;
        while (bytes.starts_with('*')) {
            std::optional<Atoms> command = take_command(bytes);
            if (!command || command->empty()) break;
            if (is_among(word_of(*command, 0), " multi exec select ")) continue;
            if (!plain.extract(outline_of(*command)).empty()) continue;
            hide_passwords(*command);
            Words words = redis_access(*command);
            words.text = text_of(*command);
            changed.add(words);
        }
        Words all = changed.words(true);
        return {.text = std::move(all.text), .names = std::move(all.names)};
    } catch (const Unreadable&) {
        return {};  // the file is another one
    }

private:
    /// A command without a reply yet.
    struct Awaited {
        std::string name;
        std::size_t channels = 0;  ///< SUBSCRIBE and its kind confirm each channel on its own
        Secrecy secrecy = Secrecy::None;
        bool runs_script = false;
        std::vector<std::string> writes = {};  ///< outline_of() each write that is not a script
    };
    enum class ReplyMode : std::uint8_t { On, Off, SkipsNext };

    /// Enough to recognise a command in the append-only file, where its options may differ.
    static std::string outline_of(const Atoms& command) {
        return word_of(command, 0) + " " + word_of(command, 1);
    }

    void add_command(Atoms command, std::string_view bytes) {
        hide_passwords(command);
        const std::string name = word_of(command, 0);
        Words words = redis_access(command);
        words.text = text_of(command);
        words.text.add_to_hash(bytes);
        if (runs_script(name) && command.size() >= 3)
            words.text.gist = script_gist(command, words.names);
        Awaited awaited{name, command.size() - 1,
                        words.only_reads ? highest_secrecy(command) : Secrecy::None,
                        runs_script(name)};
        if (!words.only_reads && !awaited.runs_script) awaited.writes = {outline_of(command)};
        follow_transaction(words, awaited);
        if (is_among(name, " auth client command hello info ping quit script select "))
            draft_.add_routine(words.text);
        else
            draft_.add(words);
        if (!gets_reply(command)) return;
        draft_.expect_reply();
        awaited_.push_back(std::move(awaited));
    }

    /// EXEC does the work of all commands since MULTI.
    void follow_transaction(Words& words, Awaited& awaited) {
        if (awaited.name == "multi") {
            queued_.emplace(Words{.only_reads = true}, Awaited{"exec"});
        } else if (is_among(awaited.name, " discard reset ")) {
            queued_.reset();
        } else if (queued_ && awaited.name == "exec") {
            words.only_reads = true;
            add_access(words, queued_->first);
            awaited = std::move(queued_->second);
            queued_.reset();
        } else if (queued_) {
            add_access(queued_->first, words);
            Awaited& exec = queued_->second;
            exec.secrecy = std::max(exec.secrecy, std::exchange(awaited.secrecy, Secrecy::None));
            exec.runs_script |= std::exchange(awaited.runs_script, false);
            for (std::string& write : std::exchange(awaited.writes, {}))
                exec.writes.push_back(std::move(write));
        }
    }

    bool gets_reply(const Atoms& command) {
        const bool sets_mode = outline_of(command) == "client reply" && command.size() == 3;
        const std::string wish = sets_mode ? word_of(command, 2) : "";
        if (wish == "on" || word_of(command, 0) == "reset") mode_ = ReplyMode::On;
        if (wish == "off") mode_ = ReplyMode::Off;
        if (mode_ == ReplyMode::Off) return false;
        const ReplyMode next = wish == "skip" ? ReplyMode::SkipsNext : ReplyMode::On;
        return std::exchange(mode_, next) == ReplyMode::On && wish != "skip";
    }

    /// Returns false for a push, and for each but the last confirmation of a SUBSCRIBE.
    bool completes_reply(const RespValue& value) {
        const std::string first(value.atoms.front().substr(0, 16));
        const bool is_awaited = !awaited_.empty() && awaited_.front().name == first;
        // RESP 2 has no type for pushes. But a subscriber gets no other arrays, except from PING.
        const bool is_subscriber =
            pushes_are_arrays_ &&
            std::ranges::any_of(channels_, [](auto& of) { return !of.second.empty(); });
        const bool may_be_push =
            value.type == '>' || (value.type == '*' && (is_subscriber || is_awaited));
        if (!may_be_push || !first.ends_with("subscribe") || value.atoms.size() < 2) {
            const bool is_push = value.type == '>' || (may_be_push && first.ends_with("message"));
            if (is_push || awaited_.empty()) return false;
            if (awaited_.front().name == "reset") channels_.clear();
            return true;
        }
        pushes_are_arrays_ = value.type == '*';
        // SUBSCRIBE, PSUBSCRIBE and SSUBSCRIBE each have their own channels.
        const bool leaves = first.ends_with("unsubscribe");
        std::set<std::string>& channels =
            channels_[first.substr(0, first.rfind(leaves ? "unsubscribe" : "subscribe"))];
        if (leaves)
            channels.erase(std::string(value.atoms[1]));
        else
            channels.emplace(value.atoms[1]);
        if (!is_awaited) return false;
        // Without arguments, UNSUBSCRIBE confirms each channel that the connection had.
        std::size_t& left = awaited_.front().channels;
        return left == 0 ? channels.empty() : --left == 0;
    }

    Reply reply_of(const RespValue& value, const Awaited& command) const {
        const std::string_view first = value.atoms.front();
        if (value.type == '-' || value.type == '!')
            return {Wording(secrets_.gist_of_value(shown_value(first)),
                            value_wording(first, secrets_).shown),
                    command.name.starts_with("evalsha") && first.starts_with("NOSCRIPT")};
        const bool is_plain = value.atoms.size() == 1 && (value.type == ':' || first == "nil");
        // HGETALL and its kind return each field before its value.
        Atoms atoms = value.atoms;
        for (std::size_t i = 1; i < atoms.size(); ++i)
            if (secrecy_of(atoms[i - 1]) == Secrecy::InGistToo &&
                atoms[i - 1].find_first_of(" :=") == first.npos)
                atoms[i] = "***";
        Wording text = text_of(atoms);
        for (const std::string_view atom : value.atoms) text.add_to_hash(atom);
        if (!is_plain) text.hide(command.secrecy);
        return {text};
    }

    static Secrecy highest_secrecy(const Atoms& names) {
        Secrecy highest = Secrecy::None;
        for (const std::string_view name : names) highest = std::max(highest, secrecy_of(name));
        return highest;
    }

    Wording text_of(const Atoms& atoms) const {
        constexpr std::size_t words_of_gist = 64;
        constexpr std::size_t shortest_id = 32;
        constexpr std::size_t gist_of_id = 11;
        Wording text;
        for (std::size_t i = 0; i < atoms.size() && (i < words_of_gist || !text.is_full()); ++i) {
            Wording word = value_wording(atoms[i], secrets_);
            if (atoms[i].size() >= shortest_id &&
                atoms[i].find_first_not_of("0123456789abcdef-") == std::string::npos)
                word.gist = shortened(word.gist, gist_of_id);
            // In the text of the whole command, only the first word of this value would be hidden.
            if (i > 0 && word.shown.find_first_of(" ,;&") != std::string::npos &&
                atoms[i - 1].find_first_of(" \"=") == std::string::npos &&
                names_secret(atoms[i - 1]))
                word.shown = "***";
            for (std::string* form : {&word.gist, &word.shown}) {
                if (form->empty()) *form = "\"\"";
                if (i > 0) form->insert(0, 1, ' ');
            }
            if (i >= words_of_gist) word.gist.clear();
            text += word;
        }
        return text;
    }

    /// The script's hash or first words, and then at most two keys. Arguments follow only after all
    /// keys.
    std::string script_gist(const Atoms& command, const std::vector<std::string>& keys) const {
        constexpr std::size_t longest_script = 24;
        constexpr std::size_t longest_call = 52;
        const std::string rest = keys.size() > 2
                                     ? text_of({keys.front(), "..."}).gist
                                     : text_of({command.begin() + 3, command.end()}).gist;
        return shortened(text_of({command[0]}).gist + " " +
                             shortened(text_of({command[1]}).gist, longest_script) +
                             (rest.empty() ? "" : " " + rest),
                         longest_call);
    }

    void hide_passwords(Atoms& words) {
        const std::string name = word_of(words, 0);
        if (!is_among(name, " acl auth config hello migrate ")) return;
        const auto hide = [&](std::string_view& word) {
            secrets_.add(std::string(std::exchange(word, "***")));
        };
        if (name == "auth" && words.size() > 1) hide(words.back());
        for (std::size_t i = 1; i < words.size(); ++i) {
            const std::string before = word_of(words, i - 1);
            const bool follows_user =
                i > 2 && word_of(words, i - 2) == (name == "hello" ? "auth" : "auth2");
            if (name == "acl" && words[i].starts_with('>')) {
                words[i].remove_prefix(1);
                hide(words[i]);
            }
            if (follows_user || (name == "migrate" && before == "auth") ||
                (name == "config" && is_among(before, " requirepass masterauth ")))
                hide(words[i]);
        }
    }

    Secrets& secrets_;
    RespStream sent_{true};
    RespStream received_{false};
    Draft draft_;
    std::deque<Awaited> awaited_;
    std::optional<std::pair<Words, Awaited>> queued_;        ///< since MULTI, for its EXEC
    ReplyMode mode_ = ReplyMode::On;                         ///< of CLIENT REPLY
    std::map<std::string, std::set<std::string>> channels_;  ///< by the prefix of their command
    bool pushes_are_arrays_ = false;
};

}  // namespace

std::unique_ptr<Wire> redis_wire(std::string_view first, Secrets& secrets) {
    // A binary protocol that begins with a length may begin with a star, too.
    if (!first.starts_with('*') || (first.size() > 1 && (first[1] < '0' || first[1] > '9')))
        return nullptr;
    return std::make_unique<RedisWire>(secrets);
}

}  // namespace lockstep::real
