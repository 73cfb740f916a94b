#include "extras/real/verify/run/request_lines.hpp"

#include "core/base/format.hpp"
#include "extras/real/verify/run/folding.hpp"
#include "extras/real/wire/wire.hpp"
#include "support/text/text.hpp"

#include <algorithm>

namespace lockstep::real::verify {
namespace {

/// A shorter text always fits, so it need not be compared.
constexpr std::size_t longest_short_text = 24;

/// `part` is the request's text, its reply or its changes.
std::string family_of(const Request& request, const std::string& part) {
    if (part.size() <= longest_short_text) return "";
    const std::string& command = &part == &request.reply ? request.text : part;
    return fmt::format("{} {} {} {}", request.server,
                       request.names.empty() ? 0 : request.names.front(),
                       command.substr(0, command.find(' ')), &part == &request.reply);
}

/// Breaks before the reply if that is enough, or else at a space.
std::string on_two_lines(const std::string& start, const std::string& end) {
    std::string all = start + end;
    if (all.size() <= longest_story_line) return all;
    const std::size_t earliest = all.size() - (longest_story_line - 2);
    std::size_t at = start.size() >= earliest && start.size() <= longest_story_line
                         ? start.size()
                         : all.rfind(' ', longest_story_line);
    if (at == std::string::npos || at < earliest)
        at = shortened(all, longest_story_line).size() - 3;
    return all.substr(0, at) + "\n  " + all.substr(at + (all[at] == ' ' ? 1 : 0));
}

/// Takes the rarest values, because one that all requests have tells nothing.
std::vector<std::string_view> links_between(const std::vector<const Request*>& essential) {
    constexpr std::size_t most_links = 2;
    std::map<std::string_view, std::set<std::string_view>> writes;  // by a value in them
    std::map<std::string_view, std::size_t> requests;
    for (const Request* request : essential)
        for (const std::string_view value : values_in(request->text)) {
            ++requests[value];
            if (request->may_change()) writes[value].insert(request->text);
        }
    std::vector<std::string_view> links;
    for (const auto& [value, texts] : writes)
        if (texts.size() > 1) links.push_back(value);
    std::ranges::stable_sort(links, {}, [&](std::string_view value) { return requests[value]; });
    links.resize(std::min(links.size(), most_links));
    return links;
}

}  // namespace

RequestLines::RequestLines(const std::vector<const Request*>& requests,
                           const std::vector<const Request*>& essential)
    : links_(links_between(essential)) {
    ShortIds ids;
    for (const Request* request : requests)
        for (const std::string* part : {&request->text, &request->reply, &request->changes})
            ids.add(*part);
    for (const Request* request : requests)
        for (const std::string* part : {&request->text, &request->reply, &request->changes}) {
            Family& family = families_[family_of(*request, *part)];
            if (family.places.try_emplace(*part, family.texts.size()).second)
                family.texts.push_back(ids.applied_to(*part));
        }
}

Excerpt RequestLines::excerpt(const Request& request, const std::string& part) const {
    constexpr std::size_t on_each_side = 2;
    const auto& [texts, places] = families_.at(family_of(request, part));
    const std::size_t place = places.at(part);
    if (part.size() <= longest_short_text) return Excerpt(texts[place]);
    std::vector<std::string_view> others;
    for (std::size_t i = place - std::min(place, on_each_side);
         i < texts.size() && i <= place + on_each_side; ++i)
        others.emplace_back(texts[i]);
    Excerpt chosen(texts[place], others);
    for (const std::string_view link : links_) chosen.stress(link);
    return chosen;
}

std::string RequestLines::text_of(const Request& request, bool is_important) const {
    constexpr std::size_t lost_in_break = 16;
    constexpr std::size_t least_room = 40;
    const std::string server = request.server.empty() ? "" : request.server + ": ";
    const std::string arrow = request.reply.empty() ? "" : " -> ";
    std::string rounds = rounds_text(request);
    if (request.is_failed_connection && request.until >= request.at + seconds(1))
        rounds += " until " + text::seconds_text(request.until.ns);
    const Excerpt text = excerpt(request, request.text);
    const Excerpt reply = excerpt(request, request.reply);
    const std::size_t width = is_important && request.changes.empty()
                                  ? 2 * longest_story_line - lost_in_break
                                  : longest_story_line;
    const std::size_t room =
        width - std::min(width - least_room, server.size() + arrow.size() + rounds.size());
    const std::string end = reply.within(room - text.within(room * 11 / 20).size());
    std::string line = on_two_lines(server + text.within(room - end.size()), arrow + end + rounds);
    // A script's own words say little, so what it did gets a line of its own.
    if (!request.changes.empty())
        line += "\n  did: " + excerpt(request, request.changes).within(longest_story_line - 7);
    return line;
}

}  // namespace lockstep::real::verify
