#pragma once

#include "core/base/result.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::input {

/// A file that is open for reading. The destructor closes it.
class InputFile {
public:
    /// "-" is standard input. A folder is an error.
    static Result<InputFile> open(const std::string& path);

    InputFile(InputFile&& other) noexcept;
    InputFile& operator=(InputFile&&) = delete;
    ~InputFile();

    int fd() const { return fd_; }
    /// The path, or "stdin".
    const std::string& name() const { return name_; }
    /// In bytes. Zero for a pipe.
    std::uint64_t size() const { return size_; }
    /// Goes back to the beginning. Returns false for a pipe.
    bool rewind() const;

private:
    InputFile(int fd, std::string name);

    int fd_;
    std::string name_;
    std::uint64_t size_ = 0;
};

/// Returns the paths that the arguments stand for. An argument that names no file may be a list
/// with commas, or a pattern such as "gc.log*" that no shell has expanded. A file that is named
/// twice, or also through a link, is returned once. Names of missing files stay, so that opening
/// them gives the error.
std::vector<std::string> expand_paths(const std::vector<std::string>& arguments);

/// Returns the sorted paths of the files in a folder and its subfolders whose names have this
/// ending, in any case. Leaves out hidden subfolders. Follows links, but reads each folder once.
Result<std::vector<std::string>> files_below(const std::string& folder, const std::string& ending);

}  // namespace lockstep::input
