#pragma once

#include "core/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::real::verify {

/// Keys, tables and paths, each as its hash_of_name().
using Names = std::set<std::uint64_t>;
std::uint64_t hash_of_name(std::string_view name);

/// One request of a program, or one call on a shared file. Its texts have whole values, and no
/// secrets.
struct Request {
    std::string who{};
    std::uint32_t number = 0;  ///< see Moment::Request
    std::string server{};      ///< empty for a file
    std::string text{};
    std::string reply{};
    std::string changes{};               ///< see Wire::changes()
    std::vector<std::uint64_t> names{};  ///< hashes of Wire::Words::names
    Duration at{};
    std::optional<Duration> answered{};  ///< when the server began its reply
    bool is_routine = false;             ///< see Wire::Words
    bool only_reads = false;
    bool was_struck = false;
    bool is_stored =
        false;  ///< it has changed a file, or the server wrote to one before it answered

    /// A hash of the server and of each Wording::gist, without what looks like an ID or a time
    /// stamp.
    std::uint64_t signature = 0;
    std::uint64_t shape = 0;     ///< the same without any number
    std::uint64_t question = 0;  ///< like `shape`, but without the reply
    /// No request of this program has had its shape since a fault last began or ended.
    bool is_new = false;

    // The rest is for stories. The search uses none of it.
    std::uint64_t connection = 0;      ///< zero for a file
    std::string call{};                ///< on a file, such as "open"
    std::string path{};                ///< of that file, in the shared folder
    std::vector<std::string> paths{};  ///< `path` before it was put into words; a rename has two
    bool is_failed_connection = false;
    /// It repeats a signature, and its program has had no other new one since the last time.
    bool is_round = false;
    std::uint64_t identity = 0;  ///< the same only for equal requests with equal replies
    std::uint64_t likeness = 0;  ///< like `signature`, but with the whole reply
    std::uint64_t repeats = 0;   ///< it also stands for so many later requests that are equal
    std::uint64_t similar = 0;   ///< and for so many that differ, for example in a time stamp
    Duration until{};            ///< when the last of those was sent

    std::uint64_t times() const { return 1 + repeats + similar; }
    bool may_change() const { return !is_routine && !only_reads; }
    bool names_any_of(const Names& wanted) const;
    void add_round(const Request& later);
};

/// "redis: GET balance", with at most so many bytes of the request.
std::string text_of(const Request& request, std::size_t most);

}  // namespace lockstep::real::verify
