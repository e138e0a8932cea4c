#pragma once

#include <string>
#include <vector>

#include "env/clock.h"
#include "meta/settings_service.h"

namespace predastore::backup {

// What people should know of a restore of the metadata; for `status`. Empty when there was none.
Task<Result<std::vector<std::string>>> restore_notes(meta::SettingsService* meta, Instant deadline);
// With parity, as far as the nodes have scanned their drives after a restore.
Task<Result<std::uint64_t>> fetch_orphaned_bytes(meta::SettingsService* meta, Instant deadline);

// For the output of `meta restore`.
inline constexpr const char* kPausedWork =
    "The sweep is off: orphaned shards are kept until `predastore cluster set --sweep on`.\n"
    "Lifecycle rules, if any, are paused until `predastore lifecycle resume`.\n"
    "Replication and a standby, if any, are paused. See their `status` before you resume them.\n"
    "Imports, if any, are paused. Cancel those that had finished, and only then resume the "
    "others.\n";

// For the output of `meta restore` and `meta recover`.
inline constexpr const char* kRevertedProtections =
    "Protections that were added later may have been reverted. Check these before clients write:\n"
    "  default encryption: `predastore cluster show`, `predastore bucket show NAME`\n"
    "  versioning, Object Lock and default retention: `predastore bucket show NAME`\n"
    "  extended retentions and legal holds: GetObjectRetention, GetObjectLegalHold\n"
    "  policies and public access blocks: `predastore user ls`, GetBucketPolicy\n"
    "  disabled or removed access keys: `predastore key ls`\n"
    "  revoked certificates: `predastore cert revoke` without arguments\n"
    "  trusted proxies, the audit log and other shared settings: `predastore cluster show`\n"
    "  master key rotations: `predastore kms key ls`\n"
    "No notifications are sent for reverted changes. Check `predastore target ls`, and compare\n"
    "the state of each consumer with a listing of its bucket.\n";

}  // namespace predastore::backup
