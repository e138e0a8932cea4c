#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "meta/client/client.h"
#include "model/layout.h"

namespace predastore::meta {

namespace pb {
class SetFeedRules;
class SetReplication;
}  // namespace pb

// Only what is given changes.
struct BucketOptions {
  std::string bucket;
  std::optional<Compression> compression;
  std::optional<RsConfig> rs;
  std::optional<std::uint64_t> quota_bytes;  // 0: none
  std::optional<Pool> pool{};
  std::optional<std::int64_t> keep_deleted_ms{};  // 0: none; at most kKeepDeletedMaxMs
};

// What a bucket holds, without parity.
struct BucketUse {
  std::string bucket;
  std::uint64_t objects = 0;
  std::uint64_t object_bytes = 0;
  std::uint64_t part_bytes = 0;  // of uploads under way
  bool is_counting = false;      // what was there before is not all in it yet
  std::uint64_t quota_bytes = 0;
  std::uint64_t noncurrent_versions = 0;  // without delete markers
  std::uint64_t noncurrent_bytes = 0;
  std::uint64_t delete_markers = 0;
  std::uint64_t trash_versions = 0;  // without delete markers
  std::uint64_t trash_bytes = 0;
  std::uint64_t bytes() const { return object_bytes + noncurrent_bytes + part_bytes; }
  std::uint64_t bytes_with_trash() const { return bytes() + trash_bytes; }  // what quotas limit
  std::uint64_t versions_and_markers() const {
    return objects + noncurrent_versions + delete_markers;
  }
};

// A setting that lies beside the record of its bucket: S3's CORS rules, tags and so on.
struct BucketDocument {
  Incarnation incarnation;           // of the bucket
  std::uint64_t changes = 0;         // so far, of all documents of the bucket
  std::optional<std::string> value;  // none: there is no such document
};
struct BucketWithDocuments {
  BucketRecord bucket;
  std::uint64_t changes = 0;
  std::map<std::string, std::string> documents;  // by name
};
struct BucketDocumentChange {
  std::string bucket;
  std::string name;
  std::optional<std::string> value;               // none: it is taken away
  std::optional<std::uint64_t> expected_changes;  // BucketDocument::changes, else Conflict
};
inline constexpr std::size_t kBucketDocumentMaxBytes = std::size_t{256} << 10;
using BucketDocuments = std::vector<std::pair<std::string, std::string>>;  // names and values

struct BucketQuery {
  std::string prefix;
  std::string region;  // empty: all
  std::string after;   // a name
  std::uint32_t max_entries = 0;
  bool includes_deleted = false;
};
inline constexpr std::uint32_t kAllBuckets = std::numeric_limits<std::uint32_t>::max() - 1;
struct BucketPage {
  std::vector<BucketRecord> buckets;  // by name
  bool is_truncated = false;
};

struct RestoredBucket {
  std::string deleted{};  // the reserved name
  std::string name{};
  BucketDocuments documents{};  // that change; an empty one is removed
  std::uint64_t expected_changes = 0;
  std::shared_ptr<const pb::SetFeedRules> notification_rules{};  // these two: null if it has none
  std::shared_ptr<const pb::SetReplication> replication_rules{};
};

// The buckets, for the gateway and for operators. Errors as of MetaService. Used on one loop.
class BucketService : public virtual Client {
 public:
  Task<Result<BucketRecord>> create_bucket(BucketRecord bucket,
                                           WriteDeadline deadline);  // AlreadyExists
  // `has_object_lock` in a new bucket also enables versioning.
  // With settings from the beginning.
  Task<Result<BucketRecord>> create_bucket_with(BucketRecord bucket, BucketDocuments documents,
                                                WriteDeadline deadline);
  Task<Result<void>> delete_bucket(
      std::string bucket,
      WriteDeadline deadline);  // Conflict: it has objects. Uploads are aborted.
  Task<Result<BucketRecord>> get_bucket(std::string bucket, Instant deadline);
  Task<Result<std::vector<BucketRecord>>> list_buckets(Instant deadline);
  // These three include the deleted buckets that are kept for their trash, under the reserved names
  // NAME@INCARNATION. Use them for everything that concerns stored data, space or keys.
  Task<Result<BucketRecord>> get_stored_bucket(std::string bucket, Instant deadline);
  Task<Result<std::vector<BucketRecord>>> list_stored_buckets(Instant deadline);
  Task<Result<std::vector<BucketUse>>> stored_bucket_uses(std::uint32_t largest, Instant deadline);
  // Pauses the lifecycle rules, and removes those for notifications and replication. AlreadyExists
  // if the name is taken.
  Task<Result<BucketRecord>> restore_bucket(RestoredBucket restored, WriteDeadline deadline);
  Task<Result<BucketPage>> bucket_page(BucketQuery wanted, Instant deadline);
  // Answers with how it is then. NotFound "bucket"; Conflict: the ring has fewer nodes than the
  // scheme needs.
  Task<Result<BucketRecord>> set_bucket_options(BucketOptions options, WriteDeadline deadline);
  // In order of names; `largest` not 0: so many, those with the most bytes first. None of buckets
  // that are not counted yet.
  Task<Result<std::vector<BucketUse>>> bucket_uses(std::uint32_t largest, Instant deadline);
  Task<Result<BucketDocument>> get_bucket_document(std::string bucket, std::string name,
                                                   Instant deadline);
  Task<Result<BucketWithDocuments>> get_bucket_documents(std::string bucket,
                                                         std::vector<std::string> names,
                                                         Instant deadline);
  Task<Result<void>> set_bucket_document(BucketDocumentChange change, WriteDeadline deadline);
  // Conflict Reason::bucket_state: a bucket with Object Lock cannot be suspended.
  Task<Result<BucketRecord>> set_versioning(std::string bucket, Versioning versioning,
                                            WriteDeadline deadline);
  // Enables Object Lock permanently. Conflict Reason::bucket_state unless versioning is enabled.
  Task<Result<BucketRecord>> set_bucket_lock(std::string bucket, DefaultRetention retention,
                                             WriteDeadline deadline);
  // Applies on every node when it returns.
  Task<Result<void>> set_bucket_encryption(std::string bucket, BucketEncryption encryption,
                                           WriteDeadline deadline);
};

}  // namespace predastore::meta
