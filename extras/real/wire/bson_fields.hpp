#pragma once

#include "extras/real/wire/wording.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::real {

/// A field of a BSON document.
struct BsonField {
    std::string name;
    Wording text{};                  ///< its value for a story, such as `{_id: 7, tags: [a, b]}`
    std::vector<BsonField> parts{};  ///< of a document or array; only the first of many
    std::size_t size = 0;            ///< the number of all its parts

    /// Returns null if it has no such part.
    const BsonField* part(std::string_view wanted) const;
};

/// False if this program was built without libbson.
bool reads_whole_bson();

/// Returns a document as a field without a name. Throws Unreadable if it is none. Without libbson,
/// it has only its first part, which tells the name of a command and its collection.
BsonField bson_document(std::string_view bytes, const Secrets& secrets);

}  // namespace lockstep::real
