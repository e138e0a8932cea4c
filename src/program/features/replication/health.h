#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "admin/api/replication.h"
#include "admin/health.h"
#include "meta/replication.h"

namespace predastore::meta::pb {
class Replication;
}

namespace predastore::features {

using Destinations = std::vector<admin::api::ReplicationDestination>;

// A destination's response can be any bytes, and apply may have cut it within a character.
std::string ascii_error(std::string text);
admin::api::ReplicationDestination describe_destination(
    const meta::pb::Replication& replication, const meta::pb::ReplicationDestination& stored,
    std::int64_t now_ms);
// Of all buckets, those with problems first.
Task<Result<Destinations>> fetch_destinations(meta::Client* meta, Instant deadline);

admin::FeatureHealth judge_replication(const Destinations& destinations);
Task<Result<admin::FeatureHealth>> check_replication(meta::Client* meta, Instant deadline);

}  // namespace predastore::features
