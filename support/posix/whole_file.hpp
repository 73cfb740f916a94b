#pragma once

#include "core/base/result.hpp"

#include <cstdio>
#include <optional>
#include <string>
#include <string_view>

namespace lockstep::posix {

/// Writes a file whole, or leaves it as it was. The text goes to a temporary file, which takes the
/// file's place and mode in commit(). Symbolic links are followed.
///
/// An empty file, a device, a pipe and a name such as /dev/stdout have no content to protect, and
/// somebody else may have them open. They are written in place.
class WholeFile {
public:
    explicit WholeFile(std::string path);
    /// Without commit(), discards the text.
    ~WholeFile();
    WholeFile(const WholeFile&) = delete;
    WholeFile& operator=(const WholeFile&) = delete;

    void write(std::string_view text);
    /// Returns the first error since the construction. Call it only once.
    Result<void> commit();

private:
    friend Result<void> check_writable(const std::string& path);
    void expect(bool succeeded);

    std::string path_;
    std::string target_;  ///< `path_` after following links
    std::string draft_;   ///< the temporary file; empty if the target is written in place
    std::FILE* file_ = nullptr;
    bool was_empty_ = false;
    int error_ = 0;
};

Result<void> write_whole(const std::string& path, std::string_view text);

/// Finds out whether a WholeFile could write here, and changes nothing.
Result<void> check_writable(const std::string& path);

/// True if writing to this path would replace existing content.
bool has_content(const std::string& path);

}  // namespace lockstep::posix
