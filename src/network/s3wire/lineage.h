#pragma once

#include <cstddef>

namespace predastore::s3 {

// HeadBucket returns this header if the request has it. The opaque value changes when the bucket is
// recreated or the metadata is restored, so a source of replicas learns that some may be lost.
inline constexpr const char* kLineageHeader = "x-predastore-lineage";
inline constexpr std::size_t kLineageChars = 32;
// With the lineage, HeadBucket returns the cluster's position (meta/state/timeline.h). If the
// request has an earlier one that the cluster still contains, the response also has the second
// header.
inline constexpr const char* kTimelineHeader = "x-predastore-timeline";
inline constexpr const char* kTimelineContinuesHeader = "x-predastore-timeline-continues";
inline constexpr std::size_t kTimelineMaxChars = 256;

// A request that stores a replica has this header. Older senders have only the user agent.
inline constexpr const char* kReplicaHeader = "x-predastore-replica";
inline constexpr const char* kReplicationAgent = "predastore-replication";

}  // namespace predastore::s3
