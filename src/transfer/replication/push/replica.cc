#include "replication/push/replica.h"

#include <algorithm>

#include "base/codec.h"
#include "base/text.h"
#include "digest/hash.h"
#include "meta/state/position.h"
#include "model/storage_class.h"
#include "s3wire/encoded_words.h"
#include "s3wire/encryption/headers.h"
#include "s3wire/object_headers.h"
#include "s3wire/object_lock.h"

namespace predastore::push {
namespace {

constexpr std::size_t kOriginBytes = 8;
constexpr std::size_t kLabelBytes = 2 * kOriginBytes + 1 + 2 * meta::position::kBytes;

// An object that was copied back from a destination has an old label.
Fields metadata_of(const ObjectRecord& record) {
  Fields metadata = record.user_metadata;
  metadata.erase(kReplicaMetadata);
  return metadata;
}

// Counts as MinIO does, which is stricter than AWS.
bool has_room_for_label(const Fields& metadata) {
  std::size_t size_bytes =
      s3::kMetaPrefix.size() + std::string_view{kReplicaMetadata}.size() + kLabelBytes;
  for (const auto& [name, value] : metadata)
    size_bytes += s3::kMetaPrefix.size() + name.size() + s3::encode_words(value).size();
  return size_bytes <= s3::kUserMetadataMaxBytes;
}

// The headers of a version that never change.
Fields content_headers_of(const ObjectRecord& record) {
  Fields headers;
  for (const char* name :
       {"cache-control", "content-disposition", "content-encoding", "content-language",
        "content-type", "expires", "x-amz-website-redirect-location"}) {
    if (const auto found = record.headers.find(name); found != record.headers.end())
      headers.insert(*found);
  }
  for (const auto& [name, value] : metadata_of(record))
    headers.emplace(std::string{s3::kMetaPrefix} + name, s3::encode_words(value));
  return headers;
}

// All null versions of a key have the same id, and two of them can have the same time.
std::string labeled_position(const ObjectRecord& record) {
  if (!record.is_null_version()) return to_hex(as_bytes(record.position));
  Encoder content;
  content.string(record.etag).be(static_cast<std::uint8_t>(record.encryption.mode));
  for (const auto& [name, value] : content_headers_of(record)) content.string(name).string(value);
  return to_hex(
      as_bytes(meta::position::make(record.last_modified_ms, digest::sha256(content.str()))));
}

}  // namespace

// With the key in the origin, a server that stores a//b as a/b cannot make one replace the other.
ReplicaLabels::ReplicaLabels(const meta::ReplicaOrigins& origins, std::string_view key) {
  PREDA_ASSERT(!origins.empty());
  for (const std::uint64_t origin : origins) {
    Encoder name;
    name.be(origin).string(key);
    origins_.push_back(to_hex(as_bytes(digest::sha256(name.str()).substr(0, kOriginBytes))) + "-");
  }
}

std::string ReplicaLabels::label_of(const ObjectRecord& record) const {
  if (!has_room_for_label(metadata_of(record))) return {};
  return origins_.back() + labeled_position(record);
}

std::string ReplicaLabels::position_of(const RemoteObject& remote) const {
  for (const std::string& origin : origins_) {
    if (remote.label.starts_with(origin)) return remote.label.substr(origin.size());
  }
  return {};
}

bool ReplicaLabels::is_own(const RemoteObject& remote) const {
  return !position_of(remote).empty();
}

bool ReplicaLabels::is_inherited(const RemoteObject& remote) const {
  return is_own(remote) && !remote.label.starts_with(origins_.back());
}

bool ReplicaLabels::is_replica_of(const RemoteObject& remote, const ObjectRecord& record) const {
  if (!remote.exists || remote.size_bytes != record.size_bytes) return false;
  const Fields metadata = metadata_of(record);
  if (has_room_for_label(metadata)) return position_of(remote) == labeled_position(record);
  return remote.label.empty() && remote.etag == record.etag && remote.user_metadata == metadata;
}

bool ReplicaLabels::is_newer(const RemoteObject& remote, const ObjectRecord& record) const {
  return !record.version_id.empty() && position_of(remote) > labeled_position(record);
}

bool ReplicaLabels::is_newer_than_marker(const RemoteObject& remote,
                                         std::string_view version_id) const {
  const auto position = meta::position::from_id(version_id);
  return position && position_of(remote) > to_hex(as_bytes(*position));
}

std::int64_t ReplicaLabels::time_ms_of(const RemoteObject& remote) const {
  const auto position = meta::position::from_id(position_of(remote));
  return position ? meta::position::time_ms_of(*position) : 0;
}

bool may_be_unlabeled_replica(const RemoteObject& remote) {
  return remote.label.empty() && !has_room_for_label(remote.user_metadata);
}

bool is_bare_folder(std::string_view key, const RemoteObject& remote) {
  return key.ends_with('/') && remote.exists && remote.size_bytes == 0 && remote.label.empty();
}

Fields replica_headers(const ObjectRecord& record, const ReplicaOptions& options) {
  Fields headers = content_headers_of(record);
  headers.emplace("content-type", "binary/octet-stream");  // as a record without one is served
  if (!options.label.empty())
    headers[std::string{s3::kMetaPrefix} + kReplicaMetadata] = options.label;
  if (!options.storage_class.empty()) headers[kStorageClassHeader] = options.storage_class;
  for (const auto& field : record.headers) {
    if (field.first == kTaggingHeader || field.first == kStorageClassHeader) headers.insert(field);
  }
  if (record.encryption.is_encrypted())
    headers[s3::kEncryptionHeader] = s3::encryption_algorithm_name(record.encryption.mode);
  if (record.encryption.mode == EncryptionMode::sse_kms && !options.kms_key_id.empty())
    headers[s3::kKmsKeyIdHeader] = options.kms_key_id;
  if (record.lock.legal_hold == LegalHold::on)
    headers[s3::kLegalHoldHeader] = s3::legal_hold_name(LegalHold::on);
  if (record.lock.retention.is_active_at(options.now_ms)) {
    http::Headers retention;
    s3::add_retention_headers(retention, record.lock.retention);
    for (const auto& [name, value] : retention.entries()) headers[name] = value;
  }
  return headers;
}

ObjectLock missing_lock(const ObjectLock& wanted, const ObjectLock& present, std::int64_t now_ms) {
  ObjectLock missing;
  if ((wanted.legal_hold == LegalHold::on) != (present.legal_hold == LegalHold::on))
    missing.legal_hold = wanted.legal_hold;
  if (!wanted.retention.is_active_at(now_ms)) return missing;
  const Retention held = present.retention.is_active_at(now_ms) ? present.retention : Retention{};
  // Some servers store whole seconds.
  if (wanted.retention.mode > held.mode || wanted.retention.until_ms / 1000 > held.until_ms / 1000)
    missing.retention = {std::max(wanted.retention.mode, held.mode),
                         std::max(wanted.retention.until_ms, held.until_ms)};
  return missing;
}

// Servers differ in whether a backslash separates, so it counts only where it does harm.
bool leaves_bucket(std::string_view key) {
  if (key.find("..\\") != key.npos || key.find("\\..") != key.npos) return true;
  for (std::size_t depth = 0; !key.empty();) {
    const std::string_view segment = key.substr(0, key.find('/'));
    key.remove_prefix(std::min(key.size(), segment.size() + 1));
    if (segment == "..") {
      if (depth-- == 0) return true;
    } else if (!segment.empty() && segment != ".") {
      ++depth;
    }
    if (key.empty()) return depth == 0;
  }
  return true;
}

}  // namespace predastore::push
