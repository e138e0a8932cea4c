#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "s3wire/error_table.h"

namespace predastore::s3 {

// Where the access log of a bucket goes, and how its objects are called.
struct LogTarget {
  std::string bucket;
  std::string prefix;
  bool is_partitioned = false;       // by account, region, bucket and day
  bool is_by_time_of_event = false;  // the day is that of the requests, not of the delivery
  std::string owner{};  // BucketRecord::owner of the logged bucket; set by the access log
  friend bool operator==(const LogTarget&, const LogTarget&) = default;
};

// The setting `logging` as settings.h has it. Empty when the document turns the log off. Whether
// the target bucket is there is not looked at.
S3Result<std::string> check_logging(std::string_view document, std::string_view bucket);
// Of what check_logging() returned; none when the log is off.
std::optional<LogTarget> read_log_target(std::string_view stored);

}  // namespace predastore::s3
