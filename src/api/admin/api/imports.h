#pragma once

#include "admin/api/endpoint.h"

namespace predastore::admin::api {

// Something that is not imported as it is at the source.
struct ImportDifference {
  std::string bucket{};
  // One of: skipped, failed, changed, content, setting, loss.
  std::string kind{};
  std::string key{};  // The object key, or the name of the bucket setting.
  std::string version_id{};
  std::string detail{};
};
BOOST_DESCRIBE_STRUCT(ImportDifference, (), (bucket, kind, key, version_id, detail))

// One pass over the source's listing.
struct ImportPass {
  std::uint64_t versions = 0;  // Listed, including delete markers.
  std::uint64_t bytes = 0;
  std::uint64_t changes = 0;  // Versions copied.
  std::uint64_t skipped = 0;  // Cannot be imported.
  std::uint64_t failed = 0;   // The next pass retries them.
  std::uint64_t held = 0;     // Of those: kept here by a leader of an older release. Otherwise 0.
};
BOOST_DESCRIBE_STRUCT(ImportPass, (), (versions, bytes, changes, skipped, failed, held))

struct BucketImport {
  std::string bucket{};
  std::string endpoint{};
  std::string source_bucket{};
  // One of: copying, catching-up, last-pass, comparing, finished, cancelled.
  std::string phase{};
  bool active = false;          // The import has not ended, and the bucket rejects clients' writes.
  bool follow_emptied = false;  // Finishing accepts any number of deletes.
  std::int64_t started_ms = 0;
  std::int64_t updated_ms = 0;
  std::optional<double> percent{};  // Of the current pass. Absent until the source is counted.
  std::int64_t pass_started_ms = 0;
  ImportPass pass{};
  std::optional<ImportPass> last_pass{};  // The last complete pass.
  std::int64_t last_pass_started_ms = 0;
  std::int64_t caught_up_ms = 0;  // Older writes are imported or skipped. 0 if none are.
  std::optional<std::uint64_t> source_versions{};
  std::optional<std::uint64_t> source_bytes{};
  std::optional<std::uint64_t> stored_versions{};  // In the bucket now. Only in lists.
  std::optional<std::uint64_t> stored_bytes{};
  std::uint64_t versions_copied = 0;
  std::uint64_t versions_removed = 0;
  std::uint64_t bytes_copied = 0;
  std::uint64_t bytes_per_second = 0;        // Read from the source in the last seconds.
  std::vector<ImportDifference> problems{};  // The first skipped or failed versions of a pass.
  std::string error{};                       // Why the pass cannot continue. It is retried.
  std::uint64_t pending_finish_id = 0;       // Of a finish request that has not ended; else 0.
  std::uint64_t finish_id = 0;               // Of the last finish request that has ended.
  std::string finish_error{};                // Why that request could not compare both sides.
  std::uint64_t difference_count = 0;        // Of the last comparison.
  std::uint32_t difference_pages = 0;
  std::uint64_t accepted_settings = 0;  // Differences that `accept_lost_settings` has accepted.
  std::uint64_t deleted_versions = 0;   // Deleted at the source, and still here.
  std::uint64_t deleted_bytes = 0;
  std::uint64_t hidden_objects = 0;  // Behind delete markers that are newer than the import.
  std::uint64_t bytes_removed = 0;
  bool deletes_need_consent = false;   // Finishing needs `accept_deletes` or `keep_deleted`.
  bool finish_lacked_consent = false;  // The last finish request needed one of them.
  bool removal_pending = false;        // A request to accept the deletes has not ended.
  std::string removal_error{};         // Why the last such request did not remove all versions.
  bool all_buckets = false;            // It is part of an import of the whole source.
};
BOOST_DESCRIBE_STRUCT(BucketImport, (),
                      (bucket, endpoint, source_bucket, phase, active, follow_emptied, started_ms,
                       updated_ms, percent, pass_started_ms, pass, last_pass, last_pass_started_ms,
                       caught_up_ms, source_versions, source_bytes, stored_versions, stored_bytes,
                       versions_copied, versions_removed, bytes_copied, bytes_per_second, problems,
                       error, pending_finish_id, finish_id, finish_error, difference_count,
                       difference_pages, accepted_settings, deleted_versions, deleted_bytes,
                       hidden_objects, bytes_removed, deletes_need_consent, finish_lacked_consent,
                       removal_pending, removal_error, all_buckets))

// Of all imports together. A request changes only the fields that it contains.
struct ImportLimits {
  std::optional<std::uint64_t> bytes_per_second{};   // 0 is unlimited.
  std::optional<std::uint32_t> requests_per_node{};  // Concurrent requests, from 1 to 256.
};
BOOST_DESCRIBE_STRUCT(ImportLimits, (), (bytes_per_second, requests_per_node))

struct ImportList {
  // One of: idle, running, paused, stopped. The job is stopped if it was cancelled or has failed.
  std::string state{};
  std::int64_t time_ms = 0;  // The clock of the responding node.
  ImportLimits limits{};
  std::vector<BucketImport> imports{};  // By bucket, including those that have ended.
  bool supports_all_buckets = false;    // A request to start an import may have `all_buckets`.
};
BOOST_DESCRIBE_STRUCT(ImportList, (), (state, time_ms, limits, imports, supports_all_buckets))

struct ImportDifferences {
  std::vector<ImportDifference> differences{};
};
BOOST_DESCRIBE_STRUCT(ImportDifferences, (), (differences))

// MinIO's drives, or one directory whose subdirectories become buckets.
struct ImportDirectories {
  std::vector<std::string> paths{};  // Required. Absolute paths on the node.
  std::string node{};                // Its name. Empty for the node that receives the request.
};
BOOST_DESCRIBE_STRUCT(ImportDirectories, (), (paths, node))

// An S3 service and its credentials. No response contains the credentials.
struct ImportSource {
  std::string endpoint{};           // http(s)://HOST[:PORT]
  std::string region{};             // Empty to detect it.
  std::string access_key_id{};      // Needed with an endpoint.
  std::string secret_access_key{};  // Needed with an endpoint.
  std::string session_token{};
  std::string ca_pem{};                  // Empty for the CAs of the nodes' operating system.
  std::optional<bool> virtual_hosted{};  // Address buckets as BUCKET.HOST.
  std::optional<ImportDirectories> directories{};  // Replaces all other fields. Only for imports.
};
BOOST_DESCRIBE_STRUCT(ImportSource, (),
                      (endpoint, region, access_key_id, secret_access_key, session_token, ca_pem,
                       virtual_hosted, directories))

struct DirectorySummary {
  std::string node{};
  std::string endpoint{};              // The name of the source in the list of imports.
  std::vector<std::string> notes{};    // What loses nothing, such as a missing drive.
  std::vector<std::string> omitted{};  // Why entries outside of all buckets are not imported.
};
BOOST_DESCRIBE_STRUCT(DirectorySummary, (), (node, endpoint, notes, omitted))

struct SourceBucketList {
  std::vector<std::string> buckets{};
};
BOOST_DESCRIBE_STRUCT(SourceBucketList, (), (buckets))

struct ImportRequest {
  ImportSource source{};                     // Required.
  std::string source_bucket{};               // Required.
  std::string bucket{};                      // Required. The local name.
  bool check_etags = true;                   // Verify the data against ETags that are MD5 digests.
  bool follow_emptied = false;               // Accept any number of deletes when finishing.
  std::vector<std::string> unlisted_keys{};  // Readable at the source, but not in its listings.
  std::optional<bool> all_buckets{};         // It is part of an import of the whole source.
};
BOOST_DESCRIBE_STRUCT(ImportRequest, (),
                      (source, source_bucket, bucket, check_etags, follow_emptied, unlisted_keys,
                       all_buckets))

// A bucket setting that is translated, deferred or lost.
struct ImportSettingNote {
  std::string setting{};
  std::string detail{};
  bool lost = false;
};
BOOST_DESCRIBE_STRUCT(ImportSettingNote, (), (setting, detail, lost))

struct ImportCheck {
  std::string destination{};          // One of: new, empty, importing, unusable.
  std::vector<std::string> errors{};  // Why the import cannot start. Empty if it can.
  bool source_readable = false;
  bool minio = false;  // The source identifies itself as MinIO.
  std::vector<ImportSettingNote> settings{};
  std::optional<std::uint64_t> quota_bytes{};         // Of the local bucket.
  std::optional<std::uint64_t> source_quota_bytes{};  // Applies when the import finishes.
  std::uint64_t imported_bytes = 0;                   // Copied so far, if the import is running.
  bool minio_profile = false;                         // This cluster has the MinIO profile.
};
BOOST_DESCRIBE_STRUCT(ImportCheck, (),
                      (destination, errors, source_readable, minio, settings, quota_bytes,
                       source_quota_bytes, imported_bytes, minio_profile))

struct ImportScanRequest {
  ImportSource source{};        // Required.
  std::string source_bucket{};  // Required.
  std::string bucket{};         // Required. The local name.
  bool quick = false;           // Read only the listing, and not the headers of each version.
  std::string token{};          // The `next_token` of the previous page.
};
BOOST_DESCRIBE_STRUCT(ImportScanRequest, (), (source, source_bucket, bucket, quick, token))

struct ImportCounts {
  std::uint64_t objects = 0;   // Keys whose current version is not a delete marker.
  std::uint64_t versions = 0;  // Current and noncurrent, without delete markers.
  std::uint64_t delete_markers = 0;
  std::uint64_t bytes = 0;
  std::uint64_t stored_bytes = 0;  // An estimate with parity and metadata, without compression.
  std::uint64_t skipped = 0;       // Versions that cannot be imported.
  std::uint64_t failed = 0;        // Versions that could not be read.
  std::uint64_t losses = 0;        // Versions that are imported without some attribute.
};
BOOST_DESCRIBE_STRUCT(ImportCounts, (),
                      (objects, versions, delete_markers, bytes, stored_bytes, skipped, failed,
                       losses))

struct ImportScanPage {
  ImportCounts counts{};  // Of this page.
  std::vector<ImportDifference> findings{};
  std::optional<std::string> next_token{};   // Absent on the last page.
  std::optional<std::uint64_t> leftovers{};  // Versions that most of MinIO's drives lack.
};
BOOST_DESCRIBE_STRUCT(ImportScanPage, (), (counts, findings, next_token, leftovers))

struct ImportSpace {
  std::uint64_t free_bytes = 0;  // On all drives, below the level at which they reject writes.
  std::vector<std::string> nodes_down{};  // Each counts as much as the fullest running node.
};
BOOST_DESCRIBE_STRUCT(ImportSpace, (), (free_bytes, nodes_down))

struct FinishImport {
  std::string verify = "metadata";             // One of: listing, metadata, bytes.
  bool force = false;                          // Open the bucket even if there are differences.
  bool dry_run = false;                        // Compare, but do not open the bucket.
  std::optional<bool> accept_deletes{};        // Remove all versions that the source has deleted.
  std::optional<bool> keep_deleted{};          // Keep them.
  std::optional<bool> accept_lost_settings{};  // Accept differences of the kind `setting`.
};
BOOST_DESCRIBE_STRUCT(FinishImport, (),
                      (verify, force, dry_run, accept_deletes, keep_deleted, accept_lost_settings))

// Nothing is removed if the import has counted more than this.
struct AcceptImportDeletes {
  std::uint64_t versions = 0;  // Required. The `deleted_versions` of the import.
  std::uint64_t bytes = 0;     // Required. Its `deleted_bytes`.
};
BOOST_DESCRIBE_STRUCT(AcceptImportDeletes, (), (versions, bytes))

// Empty for the first page.
struct ImportDeletesCursor {
  std::string key{};
  std::string version_id{};
};
BOOST_DESCRIBE_STRUCT(ImportDeletesCursor, (), (key, version_id))

struct ImportDeletedVersion {
  std::string key{};
  std::string version_id{};
  std::uint64_t bytes = 0;
  bool delete_marker = false;
};
BOOST_DESCRIBE_STRUCT(ImportDeletedVersion, (), (key, version_id, bytes, delete_marker))

struct ImportDeletesPage {
  std::vector<ImportDeletedVersion> deleted{};  // Can be empty before the last page.
  std::optional<ImportDeletesCursor> next{};    // Absent on the last page.
};
BOOST_DESCRIBE_STRUCT(ImportDeletesPage, (), (deleted, next))

inline constexpr Endpoint<Empty, ImportList> kListImports{"GET", "/v1/imports"};
inline constexpr Endpoint<ImportRequest, BucketImport> kStartImport{"POST", "/v1/imports"};
inline constexpr Endpoint<ImportLimits, ImportList> kSetImportLimits{"PUT", "/v1/imports/limits"};
inline constexpr Endpoint<Empty, ImportList> kChangeImports{"POST", "/v1/imports/{verb}",
                                                            "pause/resume/wake"};
inline constexpr Endpoint<Empty, BucketImport> kGetImport{"GET", "/v1/buckets/{bucket}/import"};
inline constexpr Endpoint<Empty, ImportDifferences> kGetImportDifferences{
    "GET", "/v1/buckets/{bucket}/import/differences/{page}"};
inline constexpr Endpoint<FinishImport, BucketImport> kFinishImport{
    "POST", "/v1/buckets/{bucket}/import/finish"};
inline constexpr Endpoint<Empty, BucketImport> kCancelImport{"POST",
                                                             "/v1/buckets/{bucket}/import/cancel"};
inline constexpr Endpoint<ImportDeletesCursor, ImportDeletesPage> kListImportDeletes{
    "POST", "/v1/buckets/{bucket}/import/deletes"};
inline constexpr Endpoint<AcceptImportDeletes, BucketImport> kAcceptImportDeletes{
    "POST", "/v1/buckets/{bucket}/import/accept-deletes"};
inline constexpr Endpoint<Empty, SourceBucketList> kListImportSourceBuckets{
    "GET", "/v1/buckets/{bucket}/import/source-buckets"};
inline constexpr Endpoint<ImportSource, SourceBucketList> kListSourceBuckets{
    "POST", "/v1/import-plan/buckets"};
inline constexpr Endpoint<ImportDirectories, DirectorySummary> kInspectDirectories{
    "POST", "/v1/import-plan/directories"};
inline constexpr Endpoint<ImportRequest, ImportCheck> kCheckImport{"POST", "/v1/import-plan/check"};
inline constexpr Endpoint<ImportScanRequest, ImportScanPage> kScanImport{"POST",
                                                                         "/v1/import-plan/scan"};
inline constexpr Endpoint<Empty, ImportSpace> kGetImportSpace{"GET", "/v1/import-plan/space"};

}  // namespace predastore::admin::api
