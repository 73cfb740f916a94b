#include "core/raft/identity.hpp"

#include "core/base/format.hpp"

namespace lockstep::raft {

void encode(const Identity& identity, Writer& out) {
    out.u32(format_version);
    out.u64(identity.cluster);
    out.id(identity.member);
    out.u32(identity.group);
    out.u32(identity.groups);
}

Identity read_identity_after_version(Reader& in) {
    return {in.u64(), in.id<NodeId>(), in.u32(), in.u32()};
}

[[gnu::flatten]] std::string read_identity(Reader& in, const Identity& own, Identity& found) {
    const std::uint32_t version = in.u32();
    if (!in.failed() && version != format_version)
        return fmt::format(
            "has format version {}, but this program reads only version {}; run the release that "
            "wrote it",
            version, format_version);
    found = read_identity_after_version(in);
    if (in.failed()) return "is cut off";
    if (found.cluster != own.cluster)
        return fmt::format("belongs to cluster {:016x}, but this is cluster {:016x}", found.cluster,
                           own.cluster);
    if (found.group != own.group || found.groups != own.groups)
        return fmt::format("belongs to group {} of {}, but this is group {} of {}", found.group,
                           found.groups, own.group, own.groups);
    return {};
}

}  // namespace lockstep::raft
