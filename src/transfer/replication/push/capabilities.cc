#include "replication/push/capabilities.h"

#include <algorithm>

#include "copy/source/diagnosis.h"
#include "model/layout.h"
#include "model/storage_class.h"

namespace predastore::push {
namespace {

constexpr Duration kCapabilityLifetime = 1min;

// Each storage class and each encryption algorithm has a separate entry.
std::string capability_name(const std::string& bucket, const Capabilities::Header& header) {
  const bool has_any_value = header.first == kTaggingHeader || header.first == kRedirectHeader;
  return bucket + "/" + header.first + (has_any_value ? "" : "/" + header.second);
}

}  // namespace

Support Capabilities::of(const std::string& bucket, const Header& header) const {
  const auto found = entries_.find(capability_name(bucket, header));
  if (found == entries_.end() || found->second.second <= clock_.now()) return Support::unknown;
  return found->second.first;
}

void Capabilities::set(const std::string& bucket, const Header& header, Support support) {
  entries_[capability_name(bucket, header)] = {support, clock_.now() + kCapabilityLifetime};
}

void Capabilities::learn(const s3client::Request& request, const s3client::Response& response) {
  // The message may continue with the header's value, which a client has chosen.
  std::string_view named = response.error.message;
  named.remove_prefix(std::min(named.size(), named.find("x-amz-")));
  if (!is_unsupported(response)) named = {};
  if (response.error.code == "InvalidStorageClass") named = kStorageClassHeader;
  for (const Header& header : request.headers) {
    const bool is_optional = header.first == kTaggingHeader ||
                             header.first == kStorageClassHeader || header.first == kRedirectHeader;
    if (is_optional && named.starts_with(header.first))
      set(request.bucket, header, Support::rejected);
  }
}

bool Capabilities::rejects_any(const s3client::Request& request) const {
  return std::ranges::any_of(request.headers, [&](const Header& header) {
    return of(request.bucket, header) == Support::rejected;
  });
}

// Backblaze B2 has no separate code for it.
bool is_unsupported(const s3client::Response& response) {
  return copy::s3source::is_unimplemented(response) ||
         (response.status == 400 && response.error.message.starts_with("Unsupported header"));
}

}  // namespace predastore::push
