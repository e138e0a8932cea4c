#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "copy/records.h"
#include "env/environment.h"
#include "model/layout.h"

namespace predastore::copy {

// One entry of the source's listing.
struct SourceVersion {
  std::string key{};
  std::string version_id{};  // "null" in a bucket that was never versioned
  std::int64_t last_modified_ms = 0;
  std::string etag{};  // without quotes; empty for a delete marker
  std::uint64_t size_bytes = 0;
  std::string storage_class{};
  bool is_delete_marker = false;
  bool is_restored = false;  // readable even if its storage class is GLACIER or DEEP_ARCHIVE
  // Orders omit these.
  std::string digest{};       // see s3wire/version_digest.h; only from an origin
  bool is_identical = false;  // the local version has the same digest
  std::string obstacle{};     // why it cannot be imported; see Source::is_directory()
  std::string losses{};       // of VersionDetails; likewise
};
BOOST_DESCRIBE_STRUCT(SourceVersion, (),
                      (key, version_id, last_modified_ms, etag, size_bytes, storage_class,
                       is_delete_marker, is_restored))

struct SourceBucket {
  std::string name{};
  bool was_versioned = false;  // false: requests name no version, so any S3 service can answer them
  bool has_object_lock = false;
  bool is_origin = false;  // the key is a standby key, and gets the headers of s3/origin/protocol.h
};
BOOST_DESCRIBE_STRUCT(SourceBucket, (), (name, was_versioned, has_object_lock, is_origin))

struct ListMarker {
  std::string key{};  // alone: continue after all versions of this key
  std::string version_id{};
  std::string token{};   // the source's own form of this marker
  std::string prefix{};  // restricts this page, but not the next one
  friend bool operator==(const ListMarker&, const ListMarker&) = default;
};
struct SourcePage {
  std::vector<SourceVersion> versions;  // by key, newest first
  std::optional<ListMarker> next;       // absent only if the source reported the end
  std::uint64_t leftovers = 0;          // see volume::Key
};

// What the source reports about a version besides its listing, in the form of ObjectRecord.
struct VersionDetails {
  std::map<std::string, std::string> headers{};  // including the tags and the storage class
  std::map<std::string, std::string> user_metadata{};
  ObjectLock lock{};
  ObjectChecksum checksum{};  // of the whole version; none if the source has none
  EncryptionMode encryption = EncryptionMode::none;
  std::string kms_key_id{};  // for s3::master_key_name
  // What will differ after the import, such as a storage class that does not exist here.
  std::vector<std::string> losses{};
  std::vector<std::string> harmless{};  // of those, the ones that lose no information of a client
  friend bool operator==(const VersionDetails&, const VersionDetails&) = default;
};

struct SourcePart {
  PartNumber number;
  std::uint64_t first_byte = 0;
  std::uint64_t size_bytes = 0;
  friend bool operator==(const SourcePart&, const SourcePart&) = default;
};

// The body of a GET. Destroying it before its end closes the connection.
class SourceBody {
 public:
  virtual ~SourceBody() = default;
  // 1..max_bytes bytes; empty after exactly the requested number of bytes. A broken response is
  // resumed with a range request for the same version, and is Unavailable if that keeps failing.
  virtual Task<Result<Buffer>> read(std::size_t max_bytes) = 0;
  // Whether the bytes travel between the sites, and count against the rate limit.
  virtual bool is_transferred() const { return true; }
};
struct OpenedVersion {
  VersionDetails details;
  std::unique_ptr<SourceBody> body;
};
// What the source has now under a key and a version id.
struct PresentVersion {
  SourceVersion version{};
  std::string position{};  // in hexadecimal; only from an origin
  OpenedVersion opened{};
};

// For fetch_setting: MinIO's quota of the bucket, as JSON, from its admin API.
inline constexpr const char* kMinioQuotaSetting = "minio-quota";

// Reads an S3 service, or directories (directory/directory_calls.h).
//
// To a service it sends only GET and HEAD, and follows no redirect to another host. It
// retries network errors and throttling for a bounded time, and lowers its concurrency while it is
// throttled. Used on one loop, by any number of coroutines.
//
// Errors name the endpoint, the request and the remedy, in printable text without secrets:
//   Unavailable    unreachable, throttled, truncated, or a response that is not the expected one
//   Unauthorized   wrong credentials, a missing permission, or an untrusted certificate
//   NotFound       the bucket does not exist
//   Conflict       the version was deleted or replaced since it was listed
//   Unsupported    the version can never be imported: SSE-C, archived, or beyond a limit
//   Cancelled      after stop()
class Source {
 public:
  virtual ~Source() = default;

  virtual Task<Result<std::vector<std::string>>> list_buckets() = 0;
  // A subresource of a bucket, such as "policy" or "cors". None if the source reports that the
  // bucket has no such setting, or does not implement it.
  virtual Task<Result<std::optional<std::string>>> fetch_setting(std::string bucket,
                                                                 std::string subresource) = 0;
  // A page is returned only if its document is complete, and its marker advances. If the marker's
  // version was deleted meanwhile, MinIO lists all versions of that key again.
  virtual Task<Result<SourcePage>> list(SourceBucket bucket, ListMarker after) = 0;

  // The current version of a key that listings omit. None if it has no current object.
  virtual Task<Result<std::optional<SourceVersion>>> find_current(SourceBucket bucket,
                                                                  std::string key) = 0;
  // False only if the source responds with NoSuchKey or NoSuchVersion. Delete markers exist.
  virtual Task<Result<bool>> exists(SourceBucket bucket, std::string key,
                                    std::string version_id) = 0;
  // Unlike open(), it also returns a null version that has replaced `expected`. None if the source
  // denies the version. Only an origin returns delete markers.
  virtual Task<Result<std::optional<PresentVersion>>> fetch_present(SourceBucket bucket,
                                                                    SourceVersion expected,
                                                                    bool needs_body) = 0;

  // The next four are not for delete markers. They check ETag and size against `version`, and
  // the first two also its time. All details belong to one write.
  virtual Task<Result<VersionDetails>> describe(SourceBucket bucket, SourceVersion version) = 0;
  // Needs one request, and up to two more if the version has tags.
  virtual Task<Result<OpenedVersion>> open(SourceBucket bucket, SourceVersion version) = 0;
  virtual Task<Result<std::unique_ptr<SourceBody>>> open_range(SourceBucket bucket,
                                                               SourceVersion version,
                                                               SourcePart range) = 0;
  // The `count` parts of a multipart version, by ascending number. Their sizes add up to the
  // version's. Empty if the source does not reveal them.
  virtual Task<Result<std::vector<SourcePart>>> fetch_parts(SourceBucket bucket,
                                                            SourceVersion version,
                                                            std::uint32_t count) = 0;

  // Sends the request of another node. See relay.h.
  virtual Task<Result<std::string>> forward(std::string /*request*/) {
    co_return make_error(ErrorCode::Unsupported);
  }

  // Whether a response so far has identified the server as MinIO.
  virtual bool is_minio() const = 0;
  // The same for SeaweedFS. It lists by directory, so a/b precedes a.txt, and it omits keys from a
  // version listing of several pages.
  virtual bool is_seaweedfs() const { return false; }
  // A listing of directories checks each version, and reports its obstacle and losses.
  virtual bool is_directory() const { return false; }
  // Makes waiting, running and later calls fail promptly. All must have returned before
  // destruction, and all bodies must have been destroyed.
  virtual void stop() = 0;
};

class DirectoryAccess;
class Relay;

// The pointers may be null, and outlive the source.
struct SourceOptions {
  std::size_t connections_max = 32;  // an open body holds one
  Duration retry_timeout = 30s;      // of one call
  Relay* relay = nullptr;  // for requests without a streamed body, if this node has no route
  const Instant* held_from = nullptr;  // no response is returned while this time is in the past
  DirectoryAccess* directories = nullptr;
};
// InvalidArgument for an invalid endpoint, CA or key. Opens no connection.
Result<std::unique_ptr<Source>> make_source(Environment env, SourceSpec spec,
                                            SourceOptions options = {});

// Whether the source denies a version that it has not listed. A listing alone is no evidence: it
// may be incomplete, and MinIO omits some keys. `source` outlives the task.
Task<Result<bool>> confirm_deleted(Source* source, SourceBucket bucket, SourceVersion version);

inline constexpr std::size_t kKeyVersionsMax = 100'000;  // a pass holds those of one key in memory

// Unsupported, with the reason, if the listing shows that the version cannot be imported.
Result<void> check_importable(const SourceVersion& version);
// N of an ETag that ends in "-N", from 1 to 10,000. Otherwise 0.
std::uint32_t part_count_of(std::string_view etag);

}  // namespace predastore::copy
