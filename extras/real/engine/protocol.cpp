#include "extras/real/engine/protocol.hpp"

#include "support/text/text.hpp"

#include <sstream>
#include <utility>

namespace lockstep::real {

std::string_view name_of(Verb verb) {
    switch (verb) {
        case Verb::Acquire:
            return "acquire";
        case Verb::Release:
            return "release";
        case Verb::Check:
            break;
    }
    return "check";
}

Message parse_line(std::string_view line) {
    using Kind = Message::Kind;
    constexpr std::string_view marker = "lockstep:";
    Message message{Kind::Log, std::string(line)};
    const std::size_t begin = line.find_first_not_of(" \t");
    if (begin == line.npos || !line.substr(begin).starts_with(marker)) return message;
    std::string first;
    std::string second;
    std::string third;
    std::istringstream(std::string(line.substr(begin + marker.size()))) >> first >> second >> third;
    message.kind = first == "ready"       ? Kind::Ready
                   : first == "lost"      ? Kind::Lost
                   : first == "suspended" ? Kind::Suspended
                   : first == "resumed"   ? Kind::Resumed
                                          : Kind::Nonsense;
    if (message.kind != Kind::Nonsense) return message;
    message.text = "expected ready, lost, acquire, release or check after `lockstep:`";
    for (const Verb verb : {Verb::Acquire, Verb::Release, Verb::Check}) {
        if (first != name_of(verb)) continue;
        message.text = "expected ok, no or unknown after `" + first + "`";
        if (second != "ok" && second != "no" && second != "unknown") break;
        message.kind = Kind::Reply;
        message.text.clear();
        message.verb = verb;
        message.answer = second == "ok"   ? Answer::Ok
                         : second == "no" ? Answer::No
                                          : Answer::Unknown;
        // Only a whole number can be a fencing token. Libraries also call their random IDs tokens.
        if (verb == Verb::Acquire && second == "ok") message.token = text::whole_number_in(third);
    }
    return message;
}

std::vector<std::string> LineBuffer::add(std::string_view bytes) {
    constexpr std::size_t longest_line = 2'000;
    std::vector<std::string> lines;
    for (const char byte : bytes) {
        if (byte == '\n')
            lines.push_back(std::exchange(rest_, ""));
        else if (byte != '\r' && rest_.size() < longest_line)
            rest_ += byte;
    }
    return lines;
}

}  // namespace lockstep::real
