#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "admin/audited_request.h"
#include "audit/audit_options.h"
#include "audit/audit_queue.h"
#include "s3/authorization/decided_request.h"

namespace predastore::audit {

// One JSON line for each request to this node: docs/guides/audit.md.
class AuditLog {
 public:
  explicit AuditLog(const Clock& clock) : clock_(clock) {}

  Result<void> open(const std::string& node_name, const AuditOptions& options);
  // Blocks while it delivers the queued lines. No hook may be called afterwards.
  void close() { queues_.clear(); }

  // Null if the audit log is off. The hooks may be called on any thread.
  std::function<void(const s3::DecidedRequest&)> gateway_hook();
  admin::AuditHook admin_hook();
  std::uint64_t lost_lines() const;

 private:
  void add(std::unique_ptr<AuditSink> sink);
  std::string start_line() const;
  void push(const std::string& line);

  const Clock& clock_;
  std::string node_name_;
  std::vector<std::unique_ptr<AuditQueue>> queues_;
};

}  // namespace predastore::audit
