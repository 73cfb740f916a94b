#pragma once

#include "core/base/codec.hpp"
#include "core/resource/machine.hpp"
#include "properties/audit/resource_audit.hpp"
#include "scenarios/world/recorder.hpp"
#include "sim/process.hpp"

#include <cstdint>
#include <optional>

namespace lockstep::world {

/// A protected resource as a process. Runs one of the state machines of core/resource with a disk
/// and a network. If the disk fails or is full, the process stops, because it can no longer keep
/// what it confirms.
///
/// When the file has grown too long, it is rewritten. This waits until everything is durable and
/// answered. Then the new file is written, synced and renamed into place. Nothing is appended to it
/// before the rename is durable. So both files that a crash can leave have the same content.
class ResourceProgram final : public sim::Program {
public:
    struct Settings {
        resource::Kind kind = resource::Kind::Store;
        resource::Fencing fencing = resource::Fencing::Fenced;
        /// The file is rewritten when it is longer than this, and twice as long as after the last
        /// rewrite.
        std::uint64_t file_bytes = 64 * 1024;
        bool audited = false;
    };

    ResourceProgram(sim::Process& process, Recorder& recorder, const Settings& settings);

    void start(sim::Process& process) override;
    void on_message(sim::Process& process, sim::Envelope& message) override;
    void on_timer(sim::Process&, sim::TimerId) override {}

private:
    void begin(resource::Recovered&& recovered);
    void step(resource::Input&& input);
    void pump();
    void sync();
    void look_at_disk();
    void synced(std::uint64_t covers);
    bool append(std::string_view file, std::span<const std::byte> bytes);
    bool too_long() const;
    void rewrite();
    void renamed();
    void rewritten();
    void fail(bool full);

    sim::Process& process_;
    Recorder& recorder_;
    const Settings settings_;
    std::optional<resource::Machine> machine_;  ///< none while the file is read, or after a failure
    resource::Effects effects_;
    std::optional<audit::ResourceAudit> audit_;
    Writer encoded_;
    Writer held_;                 ///< entries that wait for the end of a rewrite
    std::uint64_t written_ = 0;   ///< number of the last Persist that was appended or is held
    std::uint64_t shortest_ = 0;  ///< the file's size after the last rewrite
    bool syncing_ = false;
    bool rewriting_ = false;
};

}  // namespace lockstep::world
