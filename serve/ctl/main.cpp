#include "core/base/format.hpp"
#include "serve/ctl/commands.hpp"
#include "serve/ctl/failure.hpp"
#include "serve/ctl/guardian_start.hpp"
#include "serve/ctl/output.hpp"
#include "support/text/text.hpp"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <fcntl.h>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace lockstep::ctl {
namespace {

constexpr const char* exit_codes = R"(Exit codes:
   0  done                                   71  a system call failed
   1  refused, or a member is not healthy    75  lock: held by another client
   2  wrong usage                            76  lock: lost, and the job was stopped
  69  no server or no leader answered        77  credentials were refused
  78  lock, watch: all addresses have led to another cluster for 30 s
Otherwise, `lock` returns the job's exit code: 128+N after signal N, and 126 or 127 if the
job could not be started.)";

/// CLI11 would read "010" as 8, and an empty text as 0.
CLI::Option* add_number(CLI::App& app, const std::string& name, std::optional<std::uint32_t>& value,
                        const std::string& help) {
    const auto take = [&value](const std::string& text) {
        const char* const end = text.data() + text.size();
        const auto read = std::from_chars(text.data(), end, value.emplace());
        if (read.ec != std::errc() || read.ptr != end)
            throw CLI::ValidationError("expected a number instead of \"" + text + "\"");
    };
    return app.add_option_function<std::string>(name, take, help)->type_name("N");
}

/// CLI11 would take an empty text, as from an unset variable, for a missing option.
CLI::Option* add_text(CLI::App& app, const std::string& name, std::optional<std::string>& value,
                      const std::string& help) {
    return app.add_option_function<std::string>(
        name, [&value](const std::string& text) { value = text; }, help);
}

void add_access_options(CLI::App& app, Options& options) {
    const auto add = [&](const char* name, std::string& value, const char* type, const char* help) {
        return app.add_option(name, value, help)->type_name(type);
    };
    add("--server", options.servers, "URL,...",
        "Servers to try (default 127.0.0.1:7400), or etcd://HOST:PORT,...")
        ->envname("LOCKSTEP_SERVER");
    add("--tls-cert", options.tls.cert, "FILE", "Your TLS certificate")
        ->envname("LOCKSTEP_TLS_CERT");
    add("--tls-key", options.tls.key, "FILE", "Private key for --tls-cert")
        ->envname("LOCKSTEP_TLS_KEY");
    add("--tls-ca", options.tls.ca, "FILE", "CA certificate for verifying the servers")
        ->envname("LOCKSTEP_TLS_CA");
    add("--etcd-user", options.etcd.user, "NAME", "Log in to etcd as this user")
        ->envname("LOCKSTEP_ETCD_USER");
    add("--etcd-password-file", options.etcd.password_file, "FILE", "Has that user's password")
        ->envname("LOCKSTEP_ETCD_PASSWORD_FILE");
    add_text(app, "--etcd-prefix", options.etcd.prefix, "Of the keys in etcd (default lockstep/)")
        ->type_name("TEXT")
        ->envname("LOCKSTEP_ETCD_PREFIX");
    app.add_flag("--fixed-servers", options.fixed_servers,
                 "Lock and watch only at the --server addresses (LOCKSTEP_FIXED_SERVERS=1)");
    add("--timeout", options.timeout, "TIME", "How long to retry during an outage (default 10s)");
}

void add_lock_command(CLI::App& app, Options& options) {
    CLI::App& lock = *app.add_subcommand("lock", "Run a job under a lock: lock NAME -- COMMAND...");
    lock.add_option("NAME", options.name, "Name of the lock")->required();
    lock.add_option("--lease", options.lease, "Time until an unrenewed lock expires (default 10s)")
        ->type_name("TIME");
    add_text(lock, "--renew", options.renew,
             "How often to renew the lease (default: a third of the lease)")
        ->type_name("TIME");
    add_text(lock, "--wait", options.wait,
             "How long to wait for the lock; 0 tries once (default: no limit)")
        ->type_name("TIME");
    add_text(lock, "--grace", options.grace,
             "Time between SIGTERM and SIGKILL (default: a tenth of the lease, at most 5s)")
        ->type_name("TIME");
    add_text(lock, "--at-least", options.at_least,
             "Hold the lock for at least this long, even if the job ends or fails; "
             "--wait then defaults to 0")
        ->type_name("TIME");
    lock.add_flag("--skip-if-held", options.skip_if_held,
                  "Exit with 0 and print nothing if the lock is held; --wait then defaults to 0");
    lock.add_option("--value", options.value, "Text for `watch` to show, such as your address");
    add_text(lock, "--client-id", options.client_id, "The holder's label (default HOST:PID)");
    lock.footer(
        std::string(
            "The job gets LOCKSTEP_FENCING_TOKEN and LOCKSTEP_LOCK. The lock is kept until the "
            "job and its\nbackground processes have ended; daemons are then stopped. All are "
            "stopped "
            "before the lease\ncan expire. For --server and TLS, see lockstepctl --help.\n\n") +
        exit_codes);
}

void add_other_commands(CLI::App& app, Options& options) {
    app.add_subcommand("status", "Ask each member for its state")
        ->add_flag("--json", options.json, "Print JSON");
    CLI::App& locks = *app.add_subcommand("locks", "List held locks, or one lock with its waiters");
    CLI::Option* const name = locks.add_option("NAME", options.name, "Show only this lock");
    locks.add_option("--prefix", options.prefix, "List only names with this prefix")
        ->excludes(name);
    locks.add_flag("--json", options.json, "Print JSON");

    CLI::App& watch = *app.add_subcommand("watch", "Print a lock's holder, and then each change");
    watch.add_option("NAME", options.name, "Name of the lock")->required();
    watch.add_flag("--once", options.once, "Print only the present holder");
    watch.add_flag("--json", options.json, "Print JSON, one object in each line");

    CLI::App& release = *app.add_subcommand("release", "Take a lock from its holder, with --force");
    release.add_option("NAME", options.name, "Name of the lock")->required();
    release.add_flag("--force", options.force,
                     "Refuse the holder's renewals, so that its lease expires");
    release.add_flag("--immediately", options.immediately,
                     "Free the lock at once, although the old holder may still be working");

    const auto add_id = [&](CLI::App* command) {
        add_number(*command, "ID", options.member, "Member ID, as `status` shows it")->required();
        return command;
    };
    CLI::App& member = *app.add_subcommand("member", "Add or remove a member");
    member.require_subcommand(1);
    add_id(member.add_subcommand("add", "Add a voting member, after it ran `lockstepd join`"));
    add_id(member.add_subcommand("remove", "Remove a member permanently"));
    add_number(*add_id(app.add_subcommand("leader", "Hand leadership to a member")), "--shard",
               options.group, "Hand over only this shard (the first is 0)");

    CLI::App& backup = *app.add_subcommand("backup", "Write a file for `lockstepd restore`");
    backup.add_option("FILE", options.file, "A new file, or - for standard output")->required();
    backup.add_flag("--force", options.force, "Overwrite FILE if it exists");
}

void refuse_for_etcd(const std::string& command, const serve::EtcdOptions& options) {
    const std::string prefix = valid(serve::prefix_in(options));
    const std::array<std::pair<std::string_view, std::string>, 6> instead = {{
        {"status", "etcdctl endpoint status --cluster"},
        {"locks", "etcdctl get --prefix " + text::shell_word(prefix)},
        {"release", "etcdctl del KEY, which lets the next holder start at most a lease later"},
        {"member", "etcdctl member --help"},
        {"leader", "etcdctl move-leader ID"},
        {"backup", "etcdctl snapshot save FILE"},
    }};
    for (const auto& [ours, theirs] : instead)
        if (command == ours)
            throw Failure(Exit::Refused,
                          fmt::format("`{}` needs the API of lockstepd, so only `lock` and `watch` "
                                      "work with etcd; type: {}",
                                      ours, theirs));
}

int run_command(const CLI::App& app, const Options& options) {
    if (app.got_subcommand("lock")) return run_under_lock(options);
    if (!options.command.empty()) throw Failure(Exit::Usage, "only `lock` takes -- COMMAND");
    if (serve::names_etcd(options.servers) && !app.get_subcommands().empty())
        refuse_for_etcd(app.get_subcommands().front()->get_name(), options.etcd);
    if (app.got_subcommand("status")) return static_cast<int>(show_status(options));
    if (app.got_subcommand("locks"))
        show_locks(options);
    else if (app.got_subcommand("watch"))
        watch_lock(options);
    else if (app.got_subcommand("release"))
        release_lock(options);
    else if (app.got_subcommand("leader"))
        transfer_leadership(options);
    else if (app.got_subcommand("backup"))
        write_backup(options);
    else if (!app.got_subcommand("member"))
        throw Failure(Exit::Usage, "a command is missing; type: lockstepctl --help");
    else if (app.get_subcommand("member")->got_subcommand("add"))
        add_member(options);
    else
        remove_member(options);
    return 0;
}

/// Keeps a socket from getting the number of a closed standard stream, and with it our messages.
void occupy_standard_streams() {
    for (int stream = 0; stream <= STDERR_FILENO; ++stream)
        if (fcntl(stream, F_GETFD) < 0) checked(open("/dev/null", O_RDONLY | O_CLOEXEC), "open");
}

/// What to type after a wrong command line.
std::string advice_for(const CLI::App& app) {
    if (app.got_subcommand("lock"))
        return "expected: lockstepctl lock [OPTIONS] NAME -- COMMAND...; for the options, type: "
               "lockstepctl lock --help";
    std::string command = "lockstepctl";
    for (const CLI::App* level = &app; !level->get_subcommands().empty();) {
        level = level->get_subcommands().front();
        command += " " + level->get_name();
    }
    if (command == "lockstepctl member")
        return "expected `member add ID` or `member remove ID`; to list the members, type: "
               "lockstepctl status";
    return "type: " + command + " --help";
}

/// CLI11 would repeat the value of an unknown option, which may be a password.
std::string complaint_in(const CLI::App& app, const CLI::ParseError& error) {
    for (const std::string& word : app.remaining(true))
        if (word.starts_with('-'))
            return "The following argument was not expected: " +
                   word.substr(0, word.starts_with("--") ? word.find('=') : 2);
    return error.what();
}

int run(std::span<char*> arguments) {
    occupy_standard_streams();
    run_if_guardian(arguments);
    Options options;
    options.arguments = arguments;
    const auto dashes =
        std::ranges::find_if(arguments, [](std::string_view word) { return word == "--"; });
    if (dashes != arguments.end()) options.command.assign(dashes + 1, arguments.end());
    for (const std::string_view word : std::span(arguments.begin(), dashes)) {
        const std::string_view option = word.substr(0, word.find('='));
        if (option == "--password" || option == "--etcd-password" || option == "--user")
            throw Failure(Exit::Usage,
                          "no option takes a password; use --etcd-user and --etcd-password-file");
    }

    CLI::App app("Runs jobs under the locks of lockstepd, and operates its cluster.",
                 "lockstepctl");
    app.fallthrough()->require_subcommand(0, 1);
    app.set_version_flag("--version", "lockstepctl " LOCKSTEP_VERSION);
    add_access_options(app, options);
    add_lock_command(app, options);
    add_other_commands(app, options);
    app.footer(exit_codes);
    try {
        app.parse(static_cast<int>(dashes - arguments.begin()), arguments.data());
    } catch (const CLI::ParseError& error) {
        if (error.get_exit_code() == 0) return app.exit(error);
        throw Failure(Exit::Usage, complaint_in(app, error) + "; " + advice_for(app));
    }
    return run_command(app, options);
}

}  // namespace
}  // namespace lockstep::ctl

int main(int count, char** arguments) {
    namespace ctl = lockstep::ctl;
    try {
        return ctl::run({arguments, static_cast<std::size_t>(count)});
    } catch (const ctl::Failure& failure) {
        ctl::note(failure.what());
        return static_cast<int>(failure.code());
    } catch (const std::system_error& error) {
        ctl::note(error.what());
        return static_cast<int>(ctl::Exit::System);
    } catch (const std::exception& error) {
        // What is left comes from reading JSON that lacks a member.
        ctl::note(std::string("unexpected answer; check that --server names a lockstepd: ") +
                  error.what());
        return static_cast<int>(ctl::Exit::Unavailable);
    }
}
