#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "model/layout.h"
#include "raft/copies/copies.h"
#include "shard/drives/drive_set.h"

namespace predastore::drives {

struct CopyFacts {
  std::uint32_t configured = 0;  // metadata.copies. 0: not set; 1: disabled; more: a minimum
  RsConfig rs;
  bool is_voter = false;              // with a replica that may get copies automatically
  std::string data_dir;               // of the active copy
  std::uint64_t file_system = 0;      // the failure domain of `data_dir`; 0: unknown
  std::uint64_t configured_disk = 0;  // likewise of `storage.data_dir`
  std::vector<shard::DriveInfo> drives;
};

// Derives the number of metadata copies, so that the metadata survives as many drive failures as
// the objects, and determines which drives fail together with the active copy.
raft::CopyPlan plan_copies(const CopyFacts& facts);

}  // namespace predastore::drives
