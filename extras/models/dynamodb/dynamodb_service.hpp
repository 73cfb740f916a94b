#pragma once

#include "scenarios/format/resolve.hpp"
#include "scenarios/world/guest_face.hpp"
#include "scenarios/world/recorder.hpp"
#include "scenarios/world/service.hpp"

#include <memory>

/// The lock client of AWS for DynamoDB: an item for each lock, which its holder changes with each
/// heartbeat. Each write has the condition that the item still has the version that the writer
/// knows. A waiter looks at the item once a second. It takes the lock if the version has not
/// changed for a whole lease, by the waiter's own clock.
///
/// The real client uses a random version for each write. Here, the revision of the record has this
/// role. A server that knows no leader refuses requests, which stands for HTTP 503.
///
/// The worker calls isExpired() before each write. A refused heartbeat ends the heartbeats, and the
/// holder learns nothing until its lease is over. A heartbeat and a release exclude each other.
///
/// One thread sends all heartbeats, at a fixed rate. The library has no timeout of its own. The SDK
/// waits 30 s for an answer, and tries a request nine times. So one request that hangs costs the
/// lock.
///
/// Sources: amazon-dynamodb-lock-client 1.4.0, AmazonDynamoDBLockClient.java (run, sendHeartbeat,
/// releaseLock; a lease of 20 s, a heartbeat every 5 s); cirello-io/dynamolock issue 280 (a
/// heartbeat whose answer is lost); AWS SDK for Java 2, DynamoDbRetryPolicy.java and
/// SdkHttpConfigurationOption.java.
namespace lockstep::models {

std::unique_ptr<world::Service> make_dynamodb(const scenario::Resolved& settings,
                                              world::Recorder& recorder);
world::ServiceFace dynamodb_face();

}  // namespace lockstep::models
