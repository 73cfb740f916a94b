#include "scenarios/world/record_log.hpp"

#include "core/base/hash.hpp"
#include "scenarios/world/record_frame.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::world {

void frame_record(std::span<const std::byte> record, Writer& out) {
    const auto size = static_cast<std::uint32_t>(record.size());
    out.u32(size);
    out.u64(hash_bytes(record, size));
    out.raw(record);
}

void RecordLog::open(std::function<void(std::vector<Record>)> ready) {
    sim::Disk& disk = process_.disk();
    if (!disk.exists(file_)) return ready({});
    const std::vector<std::byte> bytes = disk.read(file_);
    std::vector<Record> records;
    std::size_t whole = 0;  // bytes
    for (Reader in(bytes); in.left() > 0;) {
        const std::uint32_t size = in.u32();
        const std::uint64_t hash = in.u64();
        const auto record = in.raw(size);
        if (in.failed() || hash != hash_bytes(record, size)) break;
        records.emplace_back(record.begin(), record.end());
        whole = bytes.size() - in.left();
    }
    if (whole < bytes.size()) disk.truncate(file_, whole);
    disk.sync(file_,
              [this, ready = std::move(ready), records = std::move(records)](bool ok) mutable {
                  if (!ok) return process_.fail();
                  ready(std::move(records));
              });
}

void RecordLog::append(std::span<const std::byte> record) {
    Writer out;
    frame_record(record, out);
    ++appended_;
    if (!process_.disk().append(file_, out.bytes())) process_.fail();
}

void RecordLog::clear() {
    if (process_.disk().exists(file_)) process_.disk().truncate(file_, 0);
}

void RecordLog::sync(std::function<void()> done) {
    process_.disk().sync(file_, [this, done = std::move(done), covers = appended_](bool ok) {
        if (!ok) return process_.fail();
        durable_ = std::max(durable_, covers);
        done();
    });
}

}  // namespace lockstep::world
