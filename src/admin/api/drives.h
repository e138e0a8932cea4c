#pragma once

#include "admin/api/endpoint.h"

namespace predastore::admin::api {

struct Drive {
  std::string place{};  // The path in the configuration.
  std::string id{};
  std::string state{};     // One of: ok, near_full, full, failed, rebuilding.
  std::string problem{};   // Why the drive failed.
  bool given_up = false;   // Its shards are being rebuilt elsewhere.
  bool leaving = false;    // Its shards are moving to the other drives.
  std::string obstacle{};  // Why a leaving drive makes no progress.
  std::uint64_t live_bytes = 0;
  std::uint64_t used_bytes = 0;
  std::uint64_t capacity_bytes = 0;
};
BOOST_DESCRIBE_STRUCT(Drive, (),
                      (place, id, state, problem, given_up, leaving, obstacle, live_bytes,
                       used_bytes, capacity_bytes))

struct DriveList {
  std::vector<Drive> drives{};
};
BOOST_DESCRIBE_STRUCT(DriveList, (), (drives))

struct ReloadDrives {
  std::string replaced{};  // The path of a failed drive that has been replaced.
};
BOOST_DESCRIBE_STRUCT(ReloadDrives, (), (replaced))

inline constexpr Endpoint<Empty, DriveList> kListDrives{"GET", "/v1/drives/{node}"};
inline constexpr Endpoint<ReloadDrives, DriveList> kReloadDrives{"POST", "/v1/drives/{node}"};

}  // namespace predastore::admin::api
