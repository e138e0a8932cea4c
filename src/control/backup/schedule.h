#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"

namespace predastore::backup {

// A bucket of another S3 store, and how often backups go there. Kept as JSON in a setting of the
// metadata.
struct BackupSchedule {
  std::string endpoint;  // http://HOST[:PORT] or https://
  std::string region = "us-east-1";
  std::string bucket;
  std::string prefix;  // of the keys; letters, digits and ./_-
  std::string access_key_id;
  std::string secret_access_key;
  std::string ca_pem;  // of https, where it is not an authority of the system
  std::uint32_t every_hours = 24;
  std::uint32_t keep = 7;  // the newest ones
};
std::string to_json(const BackupSchedule& schedule);  // includes the secret key
// InvalidArgument: what is wrong with it.
Result<BackupSchedule> parse_schedule(const std::string& json);

}  // namespace predastore::backup
