#pragma once

#include "core/base/result.hpp"

#include <cstdio>
#include <memory>
#include <string>
#include <string_view>

namespace lockstep::cli {

/// Returns true if both paths name the same regular file. Returns false if one of them is empty,
/// "-", a device or a pipe.
bool same_file(const std::string& a, const std::string& b);

/// An output file that an option names. The file is opened before the work starts, so that a wrong
/// path is an error at once.
class OutputFile {
public:
    /// Opens the file. An empty path means no file, and "-" means standard output.
    static Result<OutputFile> open(const std::string& option, const std::string& path);

    explicit operator bool() const { return file_ != nullptr; }
    bool is_standard_output() const { return file_ == stdout; }
    void write(std::string_view text);
    /// Closes the file. Returns the error if the file is incomplete, or "".
    std::string close();

private:
    struct Close {
        void operator()(std::FILE* file) const {
            if (file != stdout) std::fclose(file);
        }
    };
    std::string path_;
    std::unique_ptr<std::FILE, Close> owned_;
    std::FILE* file_ = nullptr;
    int error_ = 0;
};

}  // namespace lockstep::cli
