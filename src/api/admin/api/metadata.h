#pragma once

#include "admin/api/endpoint.h"

namespace predastore::admin::api {

struct Member {
  std::string node{};
  std::string name{};
  std::string replica{};
  bool votes = false;
  bool leads = false;
  bool heard = false;  // The replica has recently responded to the leader.
  bool needs_snapshot = false;
  // The last log entry that it is known to have stored. 0 until it has responded to this leader.
  std::uint64_t stored_index = 0;
};
BOOST_DESCRIBE_STRUCT(Member, (),
                      (node, name, replica, votes, leads, heard, needs_snapshot, stored_index))

struct Members {
  std::string group{};
  std::uint64_t last_index = 0;  // Of the leader's log.
  std::vector<Member> members{};
};
BOOST_DESCRIBE_STRUCT(Members, (), (group, last_index, members))

struct BackupSchedule {
  std::string endpoint{};  // Required. The S3 store, as http(s)://HOST[:PORT].
  std::string region = "us-east-1";
  std::string bucket{};  // Required.
  std::string prefix{};
  std::string access_key_id{};  // Required.
  std::string ca_pem{};         // The store's CA, if the system does not trust it.
  std::uint32_t every_hours = 24;
  std::uint32_t keep = 7;  // The number of backups to keep.
};
BOOST_DESCRIBE_STRUCT(BackupSchedule, (),
                      (endpoint, region, bucket, prefix, access_key_id, ca_pem, every_hours, keep))

struct SetBackupSchedule : BackupSchedule {
  std::string secret_access_key{};  // Required.
};
BOOST_DESCRIBE_STRUCT(SetBackupSchedule, (BackupSchedule), (secret_access_key))

// Zero or empty before the first backup.
struct LastBackup {
  std::uint64_t made_ms = 0;  // The time of the last successful backup.
  std::uint64_t tried_ms = 0;
  std::string key{};
  std::uint64_t bytes = 0;
  std::string problem{};           // Why the last attempt failed; empty if it succeeded.
  std::uint64_t scheduled_ms = 0;  // When the schedule was set.
  std::uint64_t ring_epoch = 0;    // At the last successful backup.
};
BOOST_DESCRIBE_STRUCT(LastBackup, (),
                      (made_ms, tried_ms, key, bytes, problem, scheduled_ms, ring_epoch))

struct BackupState {
  Nullable<BackupSchedule> schedule{};
  LastBackup last{};
};
BOOST_DESCRIBE_STRUCT(BackupState, (), (schedule, last))

inline constexpr Endpoint<Empty, Members> kListMembers{"GET", "/v1/meta"};
inline constexpr Endpoint<Empty, Members> kChangeMember{"POST", "/v1/meta/{node}/{verb}",
                                                        "add/promote/demote/remove/transfer"};
inline constexpr Endpoint<Empty, Empty> kGetBackup{"GET", "/v1/meta/backup"};
inline constexpr Endpoint<Empty, BackupState> kGetSchedule{"GET", "/v1/meta/backup/schedule"};
inline constexpr Endpoint<SetBackupSchedule, BackupState> kSetSchedule{"PUT",
                                                                       "/v1/meta/backup/schedule"};
inline constexpr Endpoint<Empty, BackupState> kEndSchedule{"DELETE", "/v1/meta/backup/schedule"};

}  // namespace predastore::admin::api
