#pragma once

#include <cstdint>
#include <string>

namespace predastore::audit {

// The audit log is off without a file and a webhook.
struct AuditOptions {
  std::string file{};
  std::uint64_t file_bytes = std::uint64_t{128} << 20;
  std::uint32_t old_files = 7;
  std::string webhook{};
  std::string webhook_token{};  // from the environment; replaces the file
  std::string webhook_token_file{};
};

}  // namespace predastore::audit
