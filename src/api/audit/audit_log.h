#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <shared_mutex>
#include <string>
#include <vector>

#include "admin/audited_request.h"
#include "audit/audit_options.h"
#include "audit/audit_queue.h"
#include "s3/authorization/decided_request.h"

namespace predastore::audit {

// One JSON line for each request to this node: docs/reference/iam.md. The hooks may be called on
// any thread; all else is used on one.
class AuditLog {
 public:
  explicit AuditLog(const Clock& clock) : clock_(clock) {}

  // Opens the destinations of the node's own configuration.
  Result<void> open(const std::string& node_name, const AuditOptions& options);
  // Replaces the destinations that come from the cluster, without blocking. The first ones also
  // receive the admin requests since the start. A replaced one receives admin requests for a few
  // more seconds, so that it records the request that has replaced it.
  void inherit(const AuditOptions& options);
  void close_retired();  // call it periodically; it does not block
  // Blocks while it delivers the queued lines. No hook may be called afterwards.
  void close();

  std::function<void(const s3::DecidedRequest&)> gateway_hook();
  admin::AuditHook admin_hook();
  std::uint64_t lost_lines() const;
  std::string failure() const;  // empty unless a destination is unusable

 private:
  struct Destination {
    std::shared_ptr<AuditQueue> queue;
    std::string inherited_as{};  // identifies it; empty for one of the node's own
    Instant closes_at = kNever;
  };

  void add(std::unique_ptr<AuditSink> sink, std::string inherited_as = {},
           AuditQueue::Options options = {});
  std::string start_line() const;

  const Clock& clock_;
  std::string node_name_;
  std::string open_failure_;
  std::uint64_t other_lost_lines_ = 0;  // not counted by an open queue
  std::optional<ThreadPool> closer_;
  std::shared_mutex mutex_;  // between the hooks and changes of the following
  std::vector<Destination> destinations_;
  bool has_inherited_ = false;
  std::vector<std::string> early_lines_;
  std::uint64_t early_lines_dropped_ = 0;
};

}  // namespace predastore::audit
