#include "s3wire/version_digest.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"
#include "digest/hash.h"

namespace predastore::s3::origin {

// The encoding need not be stable: a digest that differs only causes a HEAD.
std::string version_digest(const ObjectRecord& record) {
  constexpr std::size_t kDigestChars = 32;
  auto headers = record.headers;
  headers.try_emplace("content-type", "binary/octet-stream");  // a copy omits the default
  const ObjectLock& lock = record.lock;
  const bool has_id = record.version_selector() != kNullVersionId;
  const std::string text = fmt::format(
      "{} {} {} {} {} {}", headers, record.user_metadata, static_cast<int>(lock.retention.mode),
      lock.retention.until_ms, static_cast<int>(lock.legal_hold), has_id ? record.position : "");
  return to_hex(as_bytes(digest::sha256(text))).substr(0, kDigestChars);
}

}  // namespace predastore::s3::origin
