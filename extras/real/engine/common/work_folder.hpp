#pragma once

#include "core/base/result.hpp"
#include "extras/real/engine/common/system.hpp"

#include <filesystem>
#include <utility>

namespace lockstep::real {

/// A folder for the files of a test. It is removed when this process and all processes that it has
/// started since have ended, however they ended. A helper process sees to this. It waits for the
/// end of a pipe whose other end all of them inherit.
class WorkFolder {
public:
    static Result<WorkFolder> make();
    /// Removes the folder. The processes that were started must have ended before.
    ~WorkFolder();
    WorkFolder(WorkFolder&& other) noexcept = default;
    WorkFolder(const WorkFolder&) = delete;
    WorkFolder& operator=(const WorkFolder&) = delete;
    WorkFolder& operator=(WorkFolder&&) = delete;

    const std::filesystem::path& path() const { return path_; }

private:
    WorkFolder(std::filesystem::path path, Descriptor pipe, Child remover)
        : path_(std::move(path)), pipe_(std::move(pipe)), remover_(std::move(remover)) {}

    std::filesystem::path path_;
    Descriptor pipe_;
    Child remover_;
};

}  // namespace lockstep::real
