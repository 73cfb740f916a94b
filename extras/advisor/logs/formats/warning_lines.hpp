#pragma once

#include "core/base/time.hpp"

#include <cstdint>
#include <string_view>

/// The lines in which servers warn about their own pauses and disks.
namespace lockstep::logs {

struct Warning {
    enum class Kind : std::uint8_t {
        Foreign,      ///< the line is about something else
        Detail,       ///< it continues the warning before it
        Damaged,      ///< a warning without a readable length
        Concurrent,   ///< a cycle of a collector that does not stop the program
        SlowRequest,  ///< of etcd
        Overslept,    ///< a thread woke up late. Several threads may report the same pause
        Collection,
        Overhead,  ///< the time of all collections since Elasticsearch's last check
        Sync,
    };
    Kind kind = Kind::Foreign;
    Duration length = {};
    Duration threshold = {};          ///< zero: the line does not name it
    std::uint64_t check = 0;          ///< Elasticsearch numbers its checks
    bool is_sum = false;              ///< `length` may be the time of several collections
    bool without_collection = false;  ///< the line says that no collector ran
};

/// A quick test, which most lines of a log fail.
bool may_be_warning(std::string_view line);

/// JvmPauseMonitor of Hadoop, HBase, ZooKeeper and Ratis, and HBase's Sleeper.
Warning pause_monitor_warning(std::string_view line);
/// GCInspector, and the local pauses of the failure detector.
Warning cassandra_warning(std::string_view line);
/// JvmGcMonitorService and the timer thread, as text or JSON. OpenSearch writes the same lines.
Warning elasticsearch_warning(std::string_view line);
/// FileTxnLog.
Warning zookeeper_warning(std::string_view line);
/// The text of etcd up to 3.4, and the JSON of later versions.
Warning etcd_warning(std::string_view line);

}  // namespace lockstep::logs
