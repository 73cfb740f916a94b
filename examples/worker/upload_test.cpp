// Two stores: files are uploaded to a bucket, and a catalogue names the current one.
#include <lockstep/catch2.hpp>

#include <set>

struct Bucket {
    std::set<std::string> files;
};

void publish(lockstep::Worker& me) {
    const std::string file = "table-" + me.new_id();
    if (!me.remote<Bucket>("upload", [file](Bucket& b) { b.files.insert(file); })) return;
    auto lock = me.locks().acquire("catalogue");
    if (!lock) return;
    // After a timeout, the write may still arrive. So only a refusal allows the clean-up.
    if (me.store().overwrite("current", file, lock->token()).refused)
        me.remote<Bucket>("delete", [file](Bucket& b) { b.files.erase(file); });
}

TEST_CASE("the catalogue never names a deleted file") {
    auto world = lockstep::Test()
                     .workers(3, publish)
                     .always("the file exists", [](const lockstep::State& s) {
                         const auto current = s.value<std::string>("current");
                         return current.empty() || s.remote<Bucket>().files.contains(current);
                     });
    CHECK_THAT(world.verify(), lockstep::MutualExclusion());
}
