#pragma once

#include "extras/real/wire/secrets.hpp"
#include "extras/real/wire/wording.hpp"

#include <cstddef>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::real {

/// The bytes are not those of the protocol, for example because TLS has begun.
struct Unreadable : std::exception {};

/// Puts the bytes of one connection into words. Its functions may throw Unreadable.
///
/// The words label and order the cases of the search. The places for faults come from the bytes,
/// so a mistake here can make a story worse or a search slower, but it hides no fault.
class Wire {
public:
    struct Words {
        Wording text{};  ///< of the request so far; may still have passwords
        bool is_whole = false;
        /// It logs in or out, or prepares a statement. So it neither reads nor changes any data.
        bool is_routine = false;
        std::size_t replies = 1;  ///< that answer all of it so far, also those that have come
        bool only_reads = false;  ///< false in doubt
        /// The keys, tables or paths that it names. Empty if they are unknown.
        std::vector<std::string> names{};
    };
    struct Reply {
        Wording text;
        /// The server has done nothing, and expects another request. A request is routine only if
        /// all its replies are.
        bool was_routine = false;
    };

    virtual ~Wire() = default;
    virtual Words request(std::string_view bytes) = 0;
    /// Returns the replies that these bytes complete. A greeting, a notice or a push is no reply.
    virtual std::vector<Reply> replies(std::string_view bytes) = 0;
    /// Some requests, such as a script, do not say what they change. The server's own log does.
    /// It has written these bytes there, for the oldest request without a reply. Returns the
    /// changes in them that the request does not name. The text is empty if there are none.
    virtual Words changes(std::string_view /*bytes*/) { return {}; }
};

/// Each returns null unless a client of its protocol may begin with these bytes.
std::unique_ptr<Wire> redis_wire(std::string_view first, Secrets& secrets);
std::unique_ptr<Wire> postgres_wire(std::string_view first, Secrets& secrets);
std::unique_ptr<Wire> http_wire(std::string_view first, Secrets& secrets);
std::unique_ptr<Wire> mongodb_wire(std::string_view first, Secrets& secrets);
/// Returns null unless a server of MySQL, which speaks first, may begin with these bytes.
std::unique_ptr<Wire> mysql_wire(std::string_view first, Secrets& secrets);

/// Appends to the bytes that wait for the rest of their message. Throws Unreadable if they are
/// many.
void add_to_buffer(std::string& buffer, std::string_view bytes);
/// Returns at most so many bytes, with single spaces in place of all white space.
std::string on_one_line(std::string_view bytes, std::size_t longest);
/// Returns text on one line, with single spaces. Returns the size of anything else.
std::string shown_value(std::string_view bytes);
/// Returns at most so many bytes. "..." stands for the rest.
std::string shortened(const std::string& text, std::size_t most);

}  // namespace lockstep::real
