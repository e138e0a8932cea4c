#pragma once

#include <map>
#include <string>
#include <tuple>

#include "copy/source/requester.h"

namespace predastore::importer::s3source {

// Without the permission to read them, S3 omits the tag count and the lock from GET and HEAD, and
// reports no error. The probe requests them explicitly for one version of a bucket. It repeats that
// every minute, because a policy can change during an import.
class PermissionProbe {
 public:
  PermissionProbe(Clock& clock, Requester& requester)
      : clock_(clock), requester_(requester), finished_(clock) {}

  // Unauthorized names the missing permission. Call it without holding a connection.
  Task<Result<void>> check(const SourceBucket& bucket, const SourceVersion& version);

 private:
  struct State {
    Instant valid_until = Instant::min();
    bool is_running = false;
  };
  Task<Result<void>> probe(const SourceBucket& bucket, const SourceVersion& version);

  Clock& clock_;
  Requester& requester_;
  Signal finished_;
  std::map<std::tuple<std::string, bool, bool>, State> states_;  // by the fields of SourceBucket
};

// GetObjectTagging.
Request tagging_request(const SourceBucket& bucket, const std::string& key,
                        const std::string& version_id);

}  // namespace predastore::importer::s3source
