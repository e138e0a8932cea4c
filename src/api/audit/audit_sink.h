#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "audit/audit_options.h"
#include "base/result.h"

namespace predastore::audit {

// A destination of the audit log. One thread at a time, except for cancel().
class AuditSink {
 public:
  virtual ~AuditSink() = default;
  // Blocks. InvalidArgument: the destination will never accept these lines. After any other error
  // the caller may retry.
  virtual Result<void> write(std::string_view lines) = 0;
  virtual void cancel() {}
};

// A full file becomes PATH.1, PATH.1 becomes PATH.2, and so on up to `old_files`.
std::unique_ptr<AuditSink> make_audit_file(std::string path, std::uint64_t max_bytes,
                                           std::uint32_t old_files);
// The same, but fails unless the file is writable.
Result<std::unique_ptr<AuditSink>> open_audit_file(std::string path, std::uint64_t max_bytes,
                                                   std::uint32_t old_files);

bool is_webhook_url(const std::string& url);
Result<std::string> load_webhook_token(const AuditOptions& options);
using AddressFilter = bool (*)(std::string_view address);
// `token` is an optional bearer token. Errors contain neither the token nor the URL's path.
Result<std::unique_ptr<AuditSink>> open_audit_webhook(std::string url, std::string token,
                                                      AddressFilter allows_address = nullptr);

}  // namespace predastore::audit
