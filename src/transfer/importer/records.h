#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/json/codec.h"
#include "importer/phase.h"

// The stored state of a bucket's import, as JSON. See docs/internals/formats/import.md.
namespace predastore::importer {

struct SourceSpec {
  std::string endpoint{};  // http(s)://HOST[:PORT]
  std::string region{};
  std::string access_key_id{};
  std::string secret_access_key{};
  std::string session_token{};
  std::string ca_pem{};            // empty: the system's CAs
  bool is_virtual_hosted = false;  // from feature::kImportMarks on
  friend bool operator==(const SourceSpec&, const SourceSpec&) = default;
};
BOOST_DESCRIBE_STRUCT(SourceSpec, (),
                      (endpoint, region, access_key_id, secret_access_key, session_token, ca_pem,
                       is_virtual_hosted))

struct FinishRequest {
  std::uint64_t id = 0;  // above ImportProgress::finish_id while the request is pending
  bool verifies_bytes = false;
  bool accepts_differences = false;
  bool checks_versions = true;  // false: compares only the listings
  bool is_dry_run = false;      // never opens the bucket
  // From feature::kImportMarks on.
  bool accepts_deletes = false;
  bool keeps_deleted = false;
  bool accepts_lost_settings = false;
  friend bool operator==(const FinishRequest&, const FinishRequest&) = default;
};
BOOST_DESCRIBE_STRUCT(FinishRequest, (),
                      (id, verifies_bytes, accepts_differences, checks_versions, is_dry_run,
                       accepts_deletes, keeps_deleted, accepts_lost_settings))

// Versions include delete markers.
struct Amount {
  std::uint64_t versions = 0;
  std::uint64_t bytes = 0;

  void operator+=(const Amount& other) {
    versions += other.versions;
    bytes += other.bytes;
  }
  Amount operator+(const Amount& other) const {
    return {versions + other.versions, bytes + other.bytes};
  }
  bool exceeds(const Amount& limit) const {
    return versions > limit.versions || bytes > limit.bytes;
  }
  friend bool operator==(const Amount&, const Amount&) = default;
};
BOOST_DESCRIBE_STRUCT(Amount, (), (versions, bytes))

// Removes the marked versions before the cutover.
struct RemovalRequest {
  std::uint64_t id = 0;  // above ImportProgress::removal_id while the request is pending
  Amount accepted{};
  Amount limit{};  // of ImportProgress::removed(), so that an interruption does not renew it
  friend bool operator==(const RemovalRequest&, const RemovalRequest&) = default;
};
BOOST_DESCRIBE_STRUCT(RemovalRequest, (), (id, accepted, limit))

// What the operator requested. It holds the credentials, and is deleted when the import ends.
struct ImportSpec {
  SourceSpec source{};
  std::string source_bucket{};
  bool checks_etags = true;
  bool follows_emptied = false;              // every finish request accepts the deletes
  std::vector<std::string> unlisted_keys{};  // readable at the source, but not in its listings
  FinishRequest finish{};
  // From feature::kImportMarks on.
  RemovalRequest removal{};
  bool wants_all_buckets = false;  // the operator imports the whole source
  friend bool operator==(const ImportSpec&, const ImportSpec&) = default;
};
BOOST_DESCRIBE_STRUCT(ImportSpec, (),
                      (source, source_bucket, checks_etags, follows_emptied, unlisted_keys, finish,
                       removal, wants_all_buckets))

// Values of Difference::kind.
inline constexpr const char* kSkipped = "skipped";  // cannot be imported
inline constexpr const char* kFailed = "failed";    // could not be copied, removed or compared
inline constexpr const char* kChanged = "changed";  // was written or deleted during the comparison
inline constexpr const char* kContent = "content";  // the bytes or the metadata differ
inline constexpr const char* kSetting = "setting";  // of the bucket; `key` is the setting's name

struct Difference {
  std::string kind{};
  std::string key{};
  std::string version_id{};
  std::string detail{};
  friend bool operator==(const Difference&, const Difference&) = default;
};
BOOST_DESCRIBE_STRUCT(Difference, (), (kind, key, version_id, detail))

// The differences of the last comparison are stored in pages, numbered from 0.
struct DifferencePage {
  std::vector<Difference> differences{};
};
BOOST_DESCRIBE_STRUCT(DifferencePage, (), (differences))

// Counts of one pass over the source's listing. Versions include delete markers.
struct PassCounts {
  std::uint64_t versions = 0;
  std::uint64_t bytes = 0;
  std::uint64_t changes = 0;  // versions copied
  std::uint64_t skipped = 0;
  std::uint64_t failed = 0;
  std::uint64_t gone = 0;    // listed, but deleted at the source before their copy
  std::uint64_t held = 0;    // only from a leader with a RemovalBudget; also counted as failed
  Amount marked{};           // deleted at the source, and still here
  std::uint64_t hidden = 0;  // objects behind delete markers that are newer than the import

  void operator+=(const PassCounts& other) {
    versions += other.versions;
    bytes += other.bytes;
    changes += other.changes;
    skipped += other.skipped;
    failed += other.failed;
    gone += other.gone;
    held += other.held;
    marked += other.marked;
    hidden += other.hidden;
  }
};
BOOST_DESCRIBE_STRUCT(PassCounts, (),
                      (versions, bytes, changes, skipped, failed, gone, held, marked, hidden))

// A leader of a release before feature::kImportMarks removes versions while it catches up, within
// this budget. These values represent a permanently exhausted budget.
struct RemovalBudget {
  std::uint64_t remaining = 0;
  bool has_shrunk = true;
};
BOOST_DESCRIBE_STRUCT(RemovalBudget, (), (remaining, has_shrunk))

// By setting, a digest of the value that the import last wrote. Any other local value is the
// operator's, and is not overwritten.
using AppliedSettings = JsonMap<std::string>;

// Written by the job. It outlives the import, until the bucket is deleted or imported again.
struct ImportProgress {
  std::string endpoint{};
  std::string source_bucket{};
  Phase phase = Phase::copying;
  std::int64_t started_ms = 0;
  std::int64_t updated_ms = 0;

  std::string cursor{};  // the current pass is complete through this key, in hexadecimal
  std::int64_t pass_started_ms = 0;
  PassCounts pass{};
  std::optional<PassCounts> last_pass{};  // the last complete one
  std::int64_t last_pass_started_ms = 0;
  // When the last complete pass without failures started. Older writes are imported, or skipped.
  std::int64_t caught_up_ms = 0;
  std::optional<std::uint64_t> source_versions{};  // absent until they are counted
  std::optional<std::uint64_t> source_bytes{};

  std::uint64_t versions_copied = 0;
  std::uint64_t versions_removed = 0;
  std::uint64_t bytes_removed = 0;
  Amount marked{};               // by the last walk over the whole bucket
  std::uint64_t removal_id = 0;  // of the last RemovalRequest that has ended
  std::string removal_error{};   // why it did not remove all that it accepted
  RemovalBudget removals{};
  std::uint64_t bytes_copied = 0;
  std::uint64_t bytes_per_second = 0;  // read from the source in the last seconds
  std::vector<Difference> problems{};  // the first skipped or failed versions of a pass
  std::string error{};                 // why the pass cannot continue; it is retried

  std::uint64_t running_finish_id = 0;  // of the FinishRequest that the phase belongs to
  std::uint64_t finish_id = 0;          // of the last FinishRequest that has ended
  std::string finish_error{};           // why it could not compare; empty if it did
  bool is_relisting = false;            // the comparison is in its second pass
  std::uint64_t difference_count = 0;
  std::uint32_t difference_pages = 0;
  std::uint64_t accepted_settings = 0;    // of the differences
  std::optional<Amount> cutover_limit{};  // as RemovalRequest::limit, for the FinishRequest
  bool lacks_consent = false;  // the last FinishRequest neither accepted nor kept many deletes

  AppliedSettings applied_settings{};

  Amount removed() const { return {versions_removed, bytes_removed}; }
  bool has_ended() const { return is_final(phase); }
};
BOOST_DESCRIBE_STRUCT(ImportProgress, (),
                      (endpoint, source_bucket, phase, started_ms, updated_ms, cursor,
                       pass_started_ms, pass, last_pass, last_pass_started_ms, caught_up_ms,
                       source_versions, source_bytes, versions_copied, versions_removed,
                       bytes_copied, bytes_per_second, problems, error, running_finish_id,
                       finish_id, finish_error, is_relisting, difference_count, difference_pages,
                       applied_settings, removals, bytes_removed, marked, removal_id, removal_error,
                       accepted_settings, cutover_limit, lacks_consent))

// What the cutover does with the marked versions.
enum class MarkedAction : std::uint8_t { remove, keep, undecided };
MarkedAction action_for_marked(const ImportSpec& spec, const FinishRequest& request,
                               const ImportProgress& progress);

}  // namespace predastore::importer
