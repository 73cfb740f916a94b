#include "extras/real/verify/run/excerpt.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <functional>
#include <unordered_map>
#include <utility>

namespace lockstep::real::verify {
namespace {

using Pieces = std::vector<std::string_view>;
constexpr std::string_view ellipsis = "...";

bool is_in_word(char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || (c & 0x80) != 0;
}

bool has_digit_at(std::string_view text, std::size_t at) {
    return at < text.size() && text[at] >= '0' && text[at] <= '9';
}

/// A number includes its sign and its fraction, and a time its colons.
bool has_word_at(std::string_view text, std::size_t at) {
    return is_in_word(text[at]) ||
           (text[at] == '-' && at + 1 < text.size() && is_in_word(text[at + 1])) ||
           (has_digit_at(text, at + 1) &&
            (text[at] == '.' || (text[at] == ':' && has_digit_at(text, at - 1))));
}

/// Splits the text into words. Each word keeps the spaces and punctuation that follow it.
/// Example: `SET a, b` gives `SET `, `a, ` and `b`.
Pieces pieces_of(std::string_view text) {
    constexpr std::size_t longest_word = 28;
    constexpr std::size_t part_of_long_word = 8;
    constexpr std::size_t most_signs = 6;
    Pieces all;
    for (std::size_t begin = 0, end = 0; begin < text.size(); begin = end) {
        if (text[end] == '"' || text[end] == '\'') ++end;
        while (end < text.size() && has_word_at(text, end)) ++end;
        const bool is_long = end - begin > longest_word;
        for (std::size_t cut = begin; is_long && cut < end; ++cut)
            if (cut - begin >= part_of_long_word && (text[cut] & 0xc0) != 0x80) {
                all.push_back(text.substr(begin, cut - begin));
                begin = cut;
            }
        for (const std::size_t limit = std::min(text.size(), end + most_signs);
             end < limit && !has_word_at(text, end);) {
            const bool is_space = text[end++] == ' ';
            if (is_space && (end == text.size() || text[end] == '"' || text[end] == '\'')) break;
        }
        all.push_back(text.substr(begin, end - begin));
    }
    return all;
}

std::string_view word_of_piece(std::string_view piece) {
    if (piece.starts_with('"') || piece.starts_with('\'')) piece.remove_prefix(1);
    std::size_t size = 0;
    while (size < piece.size() && has_word_at(piece, size)) ++size;
    return piece.substr(0, size);
}

/// Returns the places of the pieces that the other text lacks. A piece counts together with the one
/// before it, so `n: 1` differs from `n: 2` even if both texts have both numbers.
std::vector<std::size_t> lacking_in(const Pieces& other, const Pieces& own) {
    const auto pair_at = [](const Pieces& all, std::size_t at) {
        const std::string_view before = at == 0 ? all[0].substr(0, 0) : all[at - 1];
        std::string_view pair(before.data(), before.size() + all[at].size());
        if (pair.ends_with(' ')) pair.remove_suffix(1);
        return pair;
    };
    // Inside a common beginning or end, repeated words would be matched with the wrong ones.
    const std::size_t shorter = std::min(own.size(), other.size());
    std::size_t head = 0;
    while (head < shorter && own[head] == other[head]) ++head;
    std::size_t tail = 0;
    while (head + tail < shorter && own[own.size() - 1 - tail] == other[other.size() - 1 - tail])
        ++tail;
    std::unordered_map<std::string_view, int> pairs;
    for (std::size_t i = head; i + tail < other.size(); ++i) ++pairs[pair_at(other, i)];
    std::vector<std::size_t> places{std::min(head, own.size() - 1)};
    for (std::size_t i = head + 1; i + tail < own.size(); ++i)
        if (--pairs[pair_at(own, i)] < 0) places.push_back(i);
    return places;
}

/// The pieces that an excerpt keeps.
class Selection {
public:
    Selection(const Pieces& pieces, std::size_t most)
        : pieces_(pieces), is_kept_(pieces.size()), most_(most) {}

    /// Returns false if there is no such piece, or no room for it.
    bool keep(std::size_t at) {
        if (at >= pieces_.size()) return false;
        if (is_kept_[at]) return true;
        const std::size_t gaps = (at > 0 && !is_kept_[at - 1] ? 1U : 0U) +
                                 (at + 1 < pieces_.size() && !is_kept_[at + 1] ? 1U : 0U);
        const std::size_t size =
            size_ - ellipsis.size() + gaps * ellipsis.size() + pieces_[at].size();
        if (size > most_) return false;
        size_ = size;
        is_kept_[at] = true;
        return true;
    }
    std::size_t size() const { return size_; }

    std::string text() const {
        std::string all;
        for (std::size_t i = 0; i < pieces_.size(); ++i)
            if (is_kept_[i])
                all += pieces_[i];
            else if (i == 0 || is_kept_[i - 1])
                all += ellipsis;
        return all;
    }

private:
    const Pieces& pieces_;
    std::vector<bool> is_kept_;
    std::size_t most_;
    std::size_t size_ = ellipsis.size();
};

/// Returns the text with each long hexadecimal word replaced.
std::string with_ids_replaced(std::string_view text,
                              const std::function<std::string(std::string_view)>& replace) {
    constexpr std::size_t shortest_id = 24;
    std::string all;
    while (!text.empty()) {
        const std::string_view word =
            text.substr(0, std::max<std::size_t>(text.find_first_not_of("0123456789abcdef-"), 1));
        if (word.size() >= shortest_id && word.find_first_of("abcdef") != word.npos)
            all += replace(word);
        else
            all += word;
        text.remove_prefix(word.size());
    }
    return all;
}

/// IDs that begin with a time differ only at their end.
std::array<std::string, 2> short_forms(std::string_view id) {
    constexpr std::size_t digits = 8;
    return {std::string(id.substr(0, digits)) + "...",
            "..." + std::string(id.substr(id.size() - digits))};
}

}  // namespace

void ShortIds::add(std::string_view text) {
    with_ids_replaced(text, [&](std::string_view id) {
        for (const std::string& form : short_forms(id))
            if (std::string& known = ids_.try_emplace(form, id).first->second; known != id)
                known.clear();
        return std::string();
    });
}

std::string ShortIds::applied_to(std::string_view text) const {
    return with_ids_replaced(text, [&](std::string_view id) {
        for (const std::string& form : short_forms(id))
            if (const auto known = ids_.find(form); known == ids_.end() || known->second == id)
                return form;
        return std::string(id);
    });
}

Excerpt::Excerpt(std::string_view text, const std::vector<std::string_view>& others)
    : text_(text), pieces_(pieces_of(text)) {
    constexpr std::ptrdiff_t digits_of_noise = 4;
    std::map<std::size_t, std::size_t> lacked_by;
    for (const std::string_view other : others) {
        if (other == text || text.empty()) continue;
        const std::vector<std::size_t> places = lacking_in(pieces_of(other), pieces_);
        const bool is_similar = 2 * places.size() <= pieces_.size();
        for (const std::size_t place : places)
            if (is_similar || place == places.front()) ++lacked_by[place];
    }
    for (const auto& [place, count] : lacked_by) preferred_.push_back(place);
    // Time stamps and IDs always differ, so they tell less than other words.
    std::ranges::stable_sort(preferred_, {}, [&](std::size_t place) {
        const auto digits =
            std::ranges::count_if(pieces_[place], [](char c) { return c >= '0' && c <= '9'; });
        return std::pair(digits >= digits_of_noise, others.size() - lacked_by[place]);
    });
}

void Excerpt::stress(std::string_view word) {
    if (const auto found = std::ranges::find(pieces_, word, word_of_piece); found != pieces_.end())
        preferred_.push_back(static_cast<std::size_t>(found - pieces_.begin()));
}

std::string Excerpt::within(std::size_t most) const {
    if (text_.size() <= most) return std::string(text_);
    Selection kept(pieces_, most);
    std::size_t head = 0;
    while (kept.size() < most / 4 && kept.keep(head)) ++head;
    if (!preferred_.empty()) kept.keep(preferred_.front());
    // A query of SQL names its table only after all its columns.
    const auto from = std::ranges::find_if(
        pieces_, [](std::string_view one) { return one == "FROM " || one == "from "; });
    if (const auto at = static_cast<std::size_t>(from - pieces_.begin()); kept.keep(at + 1))
        kept.keep(at);
    std::vector<std::size_t> centres;
    for (const std::size_t place : preferred_)
        if (kept.keep(place)) centres.push_back(place);
    for (const std::size_t place : centres) kept.keep(place - 1);  // often the name of a field
    struct Edge {
        std::size_t next;
        bool goes_right;
    };
    std::vector<Edge> edges{{head, true}, {pieces_.size() - 1, false}};
    for (const std::size_t place : centres)
        edges.insert(edges.end(), {{place + 1, true}, {place - 1, false}});
    for (bool grows = true; std::exchange(grows, false);)
        for (Edge& edge : edges)
            if (kept.keep(edge.next)) {
                edge.next = edge.goes_right ? edge.next + 1 : edge.next - 1;
                grows = true;
            }
    return kept.text();
}

std::set<std::string_view> values_in(std::string_view text) {
    std::set<std::string_view> all;
    for (const std::string_view piece : pieces_of(text))
        if (const std::string_view word = word_of_piece(piece);
            word.size() > 2 && (piece.starts_with('\'') || has_digit_at(word, 0)))
            all.insert(word);
    return all;
}

std::string excerpt_of(std::string_view text, std::size_t most) {
    if (text.size() <= most) return std::string(text);
    return Excerpt(ShortIds().applied_to(text)).within(most);
}

}  // namespace lockstep::real::verify
