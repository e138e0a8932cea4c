#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "meta/replication.h"
#include "model/layout.h"

// How a version appears at a destination. See docs/internals/replication.md.
namespace predastore::push {

using Fields = std::map<std::string, std::string>;

// What HEAD reports about a key or a version at the destination.
struct RemoteObject {
  bool exists = false;
  bool is_delete_marker = false;
  bool is_from_s3 = false;   // otherwise a proxy may have sent the 404
  std::string version_id{};  // empty for the null version
  std::string etag{};
  std::uint64_t size_bytes = 0;
  std::string label{};
  Fields user_metadata{};  // without the label
  ObjectLock lock{};
  bool is_encrypted = false;
  bool awaits_replication = false;
  std::string storage_class{};
  friend bool operator==(const RemoteObject&, const RemoteObject&) = default;
};

// Labels and recognizes the replicas of one key. The label is the value of kReplicaMetadata:
//   hex(origin:8) "-" hex(position:16)
class ReplicaLabels {
 public:
  ReplicaLabels(const meta::ReplicaOrigins& origins, std::string_view key);

  std::string label_of(const ObjectRecord& record) const;  // empty if the metadata has no room
  bool is_own(const RemoteObject& remote) const;
  bool is_inherited(const RemoteObject& remote) const;  // own, but sent before a promotion
  bool is_replica_of(const RemoteObject& remote, const ObjectRecord& record) const;
  // Whether it is the replica of a later version. Objects without versions have no order.
  bool is_newer(const RemoteObject& remote, const ObjectRecord& record) const;
  // The same for a delete marker. False for an imported one whose id does not tell its order.
  bool is_newer_than_marker(const RemoteObject& remote, std::string_view version_id) const;
  // When the version of an own replica was written. 0 for other objects.
  std::int64_t time_ms_of(const RemoteObject& remote) const;

 private:
  std::string position_of(const RemoteObject& remote) const;  // empty unless it is own

  std::vector<std::string> origins_;
};

// Whether the object could be a replica whose metadata had no room for the label.
bool may_be_unlabeled_replica(const RemoteObject& remote);

// SeaweedFS reports every folder as an empty object, and stores no metadata with it.
bool is_bare_folder(std::string_view key, const RemoteObject& remote);

struct ReplicaOptions {
  std::string label{};
  std::string storage_class{};  // empty: that of the version
  std::string kms_key_id{};
  std::int64_t now_ms = 0;
};
// For PutObject and CreateMultipartUpload.
Fields replica_headers(const ObjectRecord& record, const ReplicaOptions& options);

// The parts of `wanted` that `present` lacks. A retention is never shortened or weakened.
ObjectLock missing_lock(const ObjectLock& wanted, const ObjectLock& present, std::int64_t now_ms);

// Whether a server or proxy that resolves ".." would take the key to another bucket, or to the
// bucket itself.
bool leaves_bucket(std::string_view key);

}  // namespace predastore::push
