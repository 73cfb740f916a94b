#include "scenarios/world/resource_program.hpp"

#include "scenarios/world/audited.hpp"
#include "scenarios/world/payloads.hpp"
#include "sim/disk.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::world {
namespace {

constexpr std::string_view file = "record";
constexpr std::string_view new_file = "record.new";

}  // namespace

ResourceProgram::ResourceProgram(sim::Process& process, Recorder& recorder,
                                 const Settings& settings)
    : process_(process), recorder_(recorder), settings_(settings) {}

// If the process was killed, its last data may be only in the page cache: the end of the file, or
// its new name. So this function first cuts off an incomplete last record, and then syncs the file
// and the directory. Only then does the resource answer requests.
void ResourceProgram::start(sim::Process&) {
    sim::Disk& disk = process_.disk();
    if (disk.exists(new_file)) disk.remove(new_file);
    auto recovered = resource::recover(settings_.kind, settings_.fencing, disk.read(file));
    if (!disk.exists(file)) return begin(std::move(recovered));
    disk.truncate(file, recovered.valid_bytes);
    disk.sync(file, [this, recovered = std::move(recovered)](bool ok) mutable {
        if (!ok) return fail(false);
        process_.disk().sync_dir([this, recovered = std::move(recovered)](bool named) mutable {
            if (!named) return fail(false);
            begin(std::move(recovered));
        });
    });
}

void ResourceProgram::begin(resource::Recovered&& recovered) {
    for (const events::Event& event : recovered.found) recorder_.emit(process_.id(), event);
    machine_.emplace(std::move(recovered.machine));
    if (settings_.audited) audit_.emplace(settings_.kind, settings_.fencing, *machine_);
}

void ResourceProgram::on_message(sim::Process&, sim::Envelope& message) {
    if (!machine_ || !message.payload.holds<wire::ResourceRequest>()) return;
    step(resource::Request{message.from, message.payload.get<wire::ResourceRequest>()});
}

void ResourceProgram::step(resource::Input&& input) {
    if (audit_ && recorder_.audits(properties::PropertyId::Audit1))
        audited(recorder_, properties::PropertyId::Audit1, process_.id(),
                [&] { audit_->step(*machine_, input, effects_); });
    else
        resource::step(*machine_, std::move(input), effects_);
    pump();
}

void ResourceProgram::pump() {
    for (const auto& event : effects_.events) recorder_.emit(process_.id(), event);
    for (auto& reply : effects_.replies) process_.send_value(reply.to, std::move(reply.reply));
    encoded_.clear();
    for (const auto& persist : effects_.persist) {
        resource::encode(persist.entry, rewriting_ ? held_ : encoded_);
        written_ = persist.id;
    }
    const bool wrote = !effects_.persist.empty();
    effects_.clear();
    if (!wrote || rewriting_ || !append(file, encoded_.bytes())) return;
    sync();
}

// Only one sync runs at a time. The next sync covers everything that is written in the meantime.
void ResourceProgram::sync() {
    if (syncing_ || written_ == 0) return;
    syncing_ = true;
    process_.disk().sync(file, [this, covers = written_](bool ok) {
        syncing_ = false;
        if (!ok) return fail(false);
        synced(covers);
    });
}

void ResourceProgram::synced(std::uint64_t covers) {
    if (!machine_) return;
    step(resource::Persisted{covers});
    look_at_disk();
    if (written_ > covers) return sync();
    if (machine_ && too_long()) rewrite();
}

/// Reports what the resource would remember after a power loss now. So a resource that answers
/// before its data is durable is caught without a crash. This can happen only while some data is
/// not durable yet.
void ResourceProgram::look_at_disk() {
    if (!machine_ || settings_.kind == resource::Kind::Endpoint) return;
    const bool more_to_write = process_.disk().size(file) > process_.disk().durable_size(file);
    if (!more_to_write || rewriting_) return;
    const auto content = process_.disk().durable_content(file);
    if (!content) return;
    const resource::Machine found =
        resource::recover(settings_.kind, settings_.fencing, *content).machine;
    const auto* row = std::get_if<resource::Row>(&found);
    const resource::Record& record =
        row != nullptr ? row->record() : std::get<resource::Store>(found).record();
    recorder_.emit(process_.id(), events::WouldRemember{record.token, record.n, record.version});
}

bool ResourceProgram::append(std::string_view to, std::span<const std::byte> bytes) {
    if (process_.disk().append(to, bytes)) return true;
    fail(true);
    return false;
}

bool ResourceProgram::too_long() const {
    return process_.disk().size(file) > std::max(settings_.file_bytes, 2 * shortest_);
}

void ResourceProgram::rewrite() {
    encoded_.clear();
    resource::encode_file(*machine_, encoded_);
    if (!append(new_file, encoded_.bytes())) return;
    rewriting_ = true;
    process_.disk().sync(new_file, [this](bool ok) {
        if (!ok) return fail(false);
        renamed();
    });
}

void ResourceProgram::renamed() {
    process_.disk().rename(new_file, file);
    process_.disk().sync_dir([this](bool ok) {
        if (!ok) return fail(false);
        rewritten();
    });
}

void ResourceProgram::rewritten() {
    rewriting_ = false;
    shortest_ = process_.disk().size(file);
    if (held_.size() == 0) return;
    const bool fits = append(file, held_.bytes());
    held_.clear();
    if (fits) sync();
}

// The process restarts a second later and reads what is on the disk.
void ResourceProgram::fail(bool full) {
    recorder_.emit(process_.id(), events::StorageFailed{full});
    machine_.reset();
    process_.fail();
}

}  // namespace lockstep::world
