#pragma once

#include <string>

#include "shard/drives/drive_identity.h"

namespace predastore::shard {

struct DriveHandover {
  ClusterId cluster;
  NodeId from;
  NodeId to;
  std::string place;  // how the new node's configuration calls it
};

// Makes a drive, with the shards on it, another node's. Can be repeated. InvalidArgument: it is not
// the old node's, or a server uses it; NotFound: there is no drive.
Task<Result<void>> hand_drive_over(Environment env, std::string directory, DriveHandover handover);

}  // namespace predastore::shard
