#pragma once

#include "extras/real/wire/secrets.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::real {

/// The log keeps at most this many bytes of each request, and of each reply.
inline constexpr std::size_t longest_shown = 16'000;

/// A request, a reply or a part of them, in one form for the search and one for people.
struct Wording {
    /// The search compares these to recognise loops, so long values are cut off. Nobody reads it.
    /// It decides when time is skipped, so a change of it can change the run of a stored repro.
    std::string gist;
    /// Has whole values. It stops growing soon after `longest_shown`.
    std::string shown;
    /// Differs between wordings whose difference `shown` leaves out.
    std::uint64_t hash = 0;

    Wording() = default;
    // NOLINTBEGIN(google-explicit-constructor): fixed words are the same in both forms
    Wording(const std::string& both) : gist(both), shown(both) {}
    Wording(const char* both) : gist(both), shown(both) {}
    // NOLINTEND(google-explicit-constructor)
    Wording(std::string for_search, std::string for_people)
        : gist(std::move(for_search)), shown(std::move(for_people)) {}

    Wording& operator+=(const Wording& more);
    /// Appends, but leaves the gist as it is.
    void show(const Wording& more);
    void add_to_hash(std::string_view bytes);
    /// Puts "***" in place of the words. The hash still tells them apart.
    void hide(Secrecy secrecy);
    bool is_full() const { return shown.size() > longest_shown; }
};

Wording operator+(Wording first, const Wording& second);
Wording list_of(const std::vector<Wording>& parts, const char* separator = ", ");

/// Returns text on one line, or else bytes_text(). The caller must hide its secrets.
Wording text_wording(std::string_view bytes);
/// The same for one value, after Secrets::hidden_in_part().
Wording value_wording(std::string_view bytes, const Secrets& secrets);
/// Returns `shown`, which is the display form of the raw value `bytes`. Adds quotes if the value is
/// empty, has white space at either end, or is itself quoted. `is_ambiguous` also asks for quotes.
std::string quoted_if_needed(const std::string& shown, std::string_view bytes, bool is_ambiguous);
/// Like quoted_if_needed(), for an SQL string. Also quotes a string that looks like NULL.
std::string sql_text(const std::string& shown, std::string_view bytes);
/// True if text_wording() would drop or replace white space, which falsifies binary data.
bool loses_blanks(std::string_view bytes);
/// "<2 bytes: ff 01>". More bytes may hold a secret, so they get a checksum: "<90 bytes #4f1a07>".
std::string bytes_text(std::string_view bytes);
/// Returns what log and story may show: no secrets, and a checksum in place of too long a rest.
std::string public_text(const Wording& wording, const Secrets& secrets);

}  // namespace lockstep::real
