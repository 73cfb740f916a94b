#include "core/base/format.hpp"
#include "serve/ctl/commands.hpp"
#include "serve/ctl/output.hpp"
#include "serve/ctl/service.hpp"
#include "support/posix/descriptor.hpp"

#include <algorithm>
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

/// Returns the backup of one member, or why there is none.
Reply backup_at(Service& service, const Json& member) {
    const auto address = member.at("address").get<std::string>();
    const auto servers = serve::parse_servers(address, service.access().tls);
    if (!servers) return {.server = address, .reason = servers.error().message};
    const Duration timeout = std::min(service.access().timeout, seconds(3));
    const std::string& server = servers.value().front();
    Reply view = service.attempt_at(server, {"GET", "/cluster", {}, {}, timeout}, "groups");
    if (view.status != 200) return view;
    if (view.body.at("member") != member.at("id"))
        return {.server = server, .reason = "another server answers at its address"};
    return service.attempt_at(server, {"GET", "/cluster/backup", {}, {}, timeout}, "format");
}

/// Each server grants leases up to its own --lease-max, which the others do not know.
void add_limits_of_members(Service& service, Json& backup) {
    const Json members = service.get("/cluster", "groups").at("groups").at(0).at("members");
    if (members.size() == 1) return;
    for (const Json& member : members) {
        const Reply reply = backup_at(service, member);
        if (reply.status == 200 && reply.body.at("cluster") == backup.at("cluster")) {
            backup["leaseMaxMs"] = std::max(backup.at("leaseMaxMs"), reply.body.at("leaseMaxMs"));
            if (!reply.body.value("coversLeases", false)) backup["coversLeases"] = false;
            continue;
        }
        backup["coversLeases"] = false;
        note(
            fmt::format("the backup lacks the --lease-max of member {}: {}. Take a new one when "
                        "all members answer",
                        member.at("id").dump(),
                        reply.status == 200 ? "another cluster has its address" : reply.reason));
    }
}

}  // namespace

void write_backup(const Options& options) {
    if (options.file.empty()) throw Failure(Exit::Usage, "expected: lockstepctl backup FILE");
    const bool to_output = options.file == "-";
    if (!to_output) refuse_to_clobber(options);
    Service service(access_in(options));
    Json backup = service.get("/cluster/backup", "format");
    if (backup.at("format") != "lockstep-backup")
        throw Failure(Exit::Unavailable,
                      "the answer is not a backup; check that --server names a lockstepd");
    add_limits_of_members(service, backup);
    const std::string token = backup.at("highestToken").dump();
    const std::string text = json_text(backup, 2) + "\n";
    if (to_output) return print(text);
    Draft(options.file).publish(text, options.force);
    print(fmt::format("wrote {}; the highest token is {}\n", options.file, token));
}

}  // namespace lockstep::ctl
