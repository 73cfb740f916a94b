#pragma once

#include <lockstep/locks.hpp>

#include <cerrno>
#include <cstdint>
#include <dirent.h>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <sys/file.h>
#include <system_error>
#include <utility>

// Stands in for your database. Each key is a file with a value and the highest token so far.
class FileStore {
public:
    explicit FileStore(std::filesystem::path folder) : folder_(std::move(folder)) {}

    std::optional<std::int64_t> read(const std::string& key, lockstep::Token token) {
        return update(key, std::nullopt, token);
    }
    bool write(const std::string& key, std::int64_t value, lockstep::Token token) {
        return update(key, value, token).has_value();
    }

private:
    // One transaction. A read stores its token, too.
    std::optional<std::int64_t> update(const std::string& key, std::optional<std::int64_t> next,
                                       lockstep::Token token) {
        const std::unique_ptr<DIR, int (*)(DIR*)> folder(opendir(folder_.c_str()), closedir);
        if (!folder || flock(dirfd(folder.get()), LOCK_EX) != 0)
            throw std::system_error(errno, std::generic_category(), folder_);
        std::int64_t value = 0;
        lockstep::Token highest = 0;
        std::ifstream(folder_ / key) >> value >> highest;
        if (token < highest) return std::nullopt;
        const std::filesystem::path draft = folder_ / (key + ".new");
        if (!(std::ofstream(draft) << next.value_or(value) << ' ' << token << '\n' << std::flush))
            throw std::system_error(errno, std::generic_category(), draft);
        std::filesystem::rename(draft, folder_ / key);
        return value;
    }

    std::filesystem::path folder_;
};
