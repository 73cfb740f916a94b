#include "posix/descriptor.hpp"
#include "serve/ctl/commands.hpp"
#include "serve/ctl/output.hpp"
#include "serve/ctl/service.hpp"
#include <fmt/core.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace lockstep::ctl {
namespace {

/// A new file beside its destination. It is removed unless it was published.
class Draft {
public:
    explicit Draft(std::string destination)
        : destination_(std::move(destination)),
          trouble_("cannot write " + destination_),
          path_(destination_ + ".XXXXXX"),
          file_(checked(mkostemp(path_.data(), O_CLOEXEC), trouble_.c_str())) {}
    ~Draft() { unlink(path_.c_str()); }
    Draft(const Draft&) = delete;
    Draft& operator=(const Draft&) = delete;

    void publish(std::string_view text, bool may_replace) {
        const char* const trouble = trouble_.c_str();
        while (!text.empty())
            text.remove_prefix(static_cast<std::size_t>(
                checked(write(file_.get(), text.data(), text.size()), trouble)));
        checked(fsync(file_.get()), trouble);
        const char* const from = path_.c_str();
        const char* const to = destination_.c_str();
        int result = renameat2(AT_FDCWD, from, AT_FDCWD, to, may_replace ? 0 : RENAME_NOREPLACE);
        if (result != 0 && errno == EINVAL) result = link(from, to);  // NFS lacks that flag
        checked(result, trouble);
        const std::string folder = std::filesystem::absolute(destination_).parent_path();
        const posix::Descriptor entries(
            checked(open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC), trouble));
        checked(fsync(entries.get()), trouble);
    }

private:
    std::string destination_;
    std::string trouble_;
    std::string path_;
    posix::Descriptor file_;
};

void refuse_to_clobber(const Options& options) {
    std::error_code ignored;  // then writing fails, too, and says why
    const auto found = std::filesystem::symlink_status(options.file, ignored);
    if (!std::filesystem::exists(found)) return;
    if (!std::filesystem::is_regular_file(found))
        throw Failure(Exit::Usage, options.file +
                                       " is not a regular file; name a new file, or - "
                                       "for standard output");
    if (!options.force)
        throw Failure(Exit::Usage, options.file + " exists; name a new file, or add --force");
}

}  // namespace

void write_backup(const Options& options) {
    if (options.file.empty()) throw Failure(Exit::Usage, "expected: lockstepctl backup FILE");
    const bool to_output = options.file == "-";
    if (!to_output) refuse_to_clobber(options);
    const Json backup = Service(access_in(options)).get("/cluster/backup");
    if (backup.at("format") != "lockstep-backup")
        throw Failure(Exit::Unavailable,
                      "the answer is not a backup; check that --server names a lockstepd");
    const std::string token = backup.at("highestToken").dump();
    const std::string text = json_text(backup, 2) + "\n";
    if (to_output) return print(text);
    Draft(options.file).publish(text, options.force);
    print(fmt::format("wrote {}; the highest token is {}\n", options.file, token));
}

}  // namespace lockstep::ctl
