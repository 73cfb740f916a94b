#include "extras/real/sandbox/calls/location.hpp"

#include "extras/real/sandbox/calls/file_steps.hpp"

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <utility>

namespace lockstep::sandbox {

std::int64_t ImitatedFile::read(std::string& bytes, std::size_t most, int /*options*/) {
    if (content.kind == Imitation::Kind::Folder) return -EISDIR;
    bytes.assign(content.text, std::min(position, content.text.size()), most);
    position += bytes.size();
    return std::ssize(bytes);
}

std::string Location::for_us(const Call& call) const {
    if (real.starts_with('/')) return real;
    const std::string start =
        call.guest.proc(folder == AT_FDCWD ? "cwd" : "fd/" + std::to_string(folder));
    return real.empty() ? start : start + "/" + real;
}

bool Location::is_of_system() const {
    constexpr std::array<std::string_view, 6> folders{"/usr/",  "/lib/", "/lib64/",
                                                      "/sbin/", "/bin/", "/etc/"};
    // Containers often keep the user's own program in /usr/src.
    return real == given && !real.starts_with("/usr/src/") &&
           std::ranges::any_of(folders, [&](auto one) { return real.starts_with(one); });
}

namespace {

Location translate(const Call& call, int folder, std::string path) {
    Location place{folder, path, path};
    if (!path.starts_with('/')) {
        const auto* const above = dynamic_cast<ImitatedFile*>(call.process.file(folder).get());
        if (above == nullptr || path.empty()) return place;
        path = above->path + "/" + path;
    }
    if (path.contains("//") && !path.contains(".."))
        path = std::filesystem::path(path).lexically_normal();
    place.imitation = imitation_at(call, path);
    if (!place.imitation) {
        if (std::string real = call.kernel.disk.real_path(path); real != path)
            place.real = std::move(real);
        return place;
    }
    using Kind = Imitation::Kind;
    if (place.imitation->kind == Kind::Missing) throw Errno{ENOENT};
    place.given = path;
    const Kind kind = place.imitation->kind;
    place.real = kind == Kind::Real ? place.imitation->text
                                    : call.kernel.disk.blank(kind == Kind::Text   ? "file"
                                                             : kind == Kind::Link ? "link"
                                                                                  : "folder");
    if (kind == Kind::Real) place.imitation.reset();
    return place;
}

Area area_of(const Call& call, const Location& place) {
    if (place.imitation) return Area::Outside;
    if (place.real.starts_with('/')) return call.kernel.disk.area_of(place.real);
    std::error_code gone;
    const std::string start =
        std::filesystem::read_symlink(Location{place.folder, "", ""}.for_us(call), gone);
    return call.kernel.disk.area_of(start + "/" + place.real);
}

void note_file(const Call& call, Area area, const std::string& path) {
    call.area = std::max(call.area, area);
    if (area != Area::Shared) return;
    if (!std::ranges::contains(call.shared_paths, path)) call.shared_paths.push_back(path);
    if (call.node.tap != nullptr && !file_step_of(call).name.empty() &&
        !std::exchange(call.thread.wait.is_announced, true) &&
        call.node.tap->stops_before(call.thread.id))
        throw Postponed();
}

}  // namespace

void locate_descriptor(const Call& call, int descriptor) {
    if (const auto* const file = dynamic_cast<const DiskFile*>(call.process.file(descriptor).get()))
        note_file(call, file->area, file->path);
}

Location locate(const Call& call, int folder, std::string path) {
    Location place = translate(call, folder, std::move(path));
    if (place.given.empty() && !place.imitation)
        locate_descriptor(call, folder);
    else
        note_file(call, area_of(call, place), place.given);
    return place;
}

Location locate_argument(const Call& call, std::size_t position, bool is_at, Arguments& changed,
                         std::size_t slot) {
    const Address path = call.args.at(position);
    Location place = locate(call, is_at ? call.integer(position - 1) : AT_FDCWD,
                            path == 0 ? "" : call.guest.text(path));
    if (place.real != place.given) changed.at(position) = call.kernel.page.lend(place.real, slot);
    return place;
}

std::shared_ptr<Stamp> touch(const Call& call, const Location& place, bool is_new) {
    struct stat file{};
    const std::string path = place.for_us(call);
    if ((is_new ? ::lstat(path.c_str(), &file) : ::stat(path.c_str(), &file)) != 0) return nullptr;
    return call.kernel.disk.touch(file, call.clock(Clock::Wall), is_new);
}

std::shared_ptr<Stamp> touch_status(const Call& call, const Location& place, int flags) {
    struct stat file{};
    const std::string path = place.for_us(call);
    if (::fstatat(AT_FDCWD, path.c_str(), &file, flags) != 0) return nullptr;
    std::shared_ptr<Stamp> stamp = call.kernel.disk.stamp_of(file, path);
    if (stamp) stamp->changed = call.clock(Clock::Wall);
    return stamp;
}

void touch_folder_of(const Call& call, const Location& place) {
    std::string path = place.for_us(call);
    path.erase(path.rfind('/', path.find_last_not_of('/')) + 1);
    struct stat folder{};
    if (::stat(path.c_str(), &folder) != 0) return;
    call.kernel.disk.stamp_of(folder, path);  // gives a folder of the run its number
    call.kernel.disk.touch(folder, call.clock(Clock::Wall), false);
}

}  // namespace lockstep::sandbox
