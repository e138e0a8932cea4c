#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/json/codec.h"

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
  friend bool operator==(const FinishRequest&, const FinishRequest&) = default;
};
BOOST_DESCRIBE_STRUCT(FinishRequest, (),
                      (id, verifies_bytes, accepts_differences, checks_versions, is_dry_run))

// What the operator requested. It holds the credentials, and is deleted when the import ends.
struct ImportSpec {
  SourceSpec source{};
  std::string source_bucket{};
  bool checks_etags = true;
  bool follows_emptied = false;              // disables SourceGuard and RemovalBudget
  std::vector<std::string> unlisted_keys{};  // readable at the source, but not in its listings
  FinishRequest finish{};
  friend bool operator==(const ImportSpec&, const ImportSpec&) = default;
};
BOOST_DESCRIBE_STRUCT(ImportSpec, (),
                      (source, source_bucket, checks_etags, follows_emptied, unlisted_keys, finish))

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
};
BOOST_DESCRIBE_STRUCT(Difference, (), (kind, key, version_id, detail))

// The differences of the last comparison are stored in pages, numbered from 0.
struct DifferencePage {
  std::vector<Difference> differences{};
};
BOOST_DESCRIBE_STRUCT(DifferencePage, (), (differences))

// Values of ImportProgress::phase.
inline constexpr const char* kCopying = "copying";  // the first pass
inline constexpr const char* kCatchingUp = "catching-up";
inline constexpr const char* kLastPass = "last-pass";  // the first step of `import finish`
inline constexpr const char* kComparing = "comparing";
inline constexpr const char* kFinished = "finished";
inline constexpr const char* kCancelled = "cancelled";

// Counts of one pass over the source's listing. Versions include delete markers.
struct PassCounts {
  std::uint64_t versions = 0;
  std::uint64_t bytes = 0;
  std::uint64_t changes = 0;  // versions copied or removed
  std::uint64_t skipped = 0;
  std::uint64_t failed = 0;
  std::uint64_t gone = 0;  // listed, but deleted at the source before their copy
  std::uint64_t held = 0;  // removals beyond the RemovalBudget; they count as failed too

  void operator+=(const PassCounts& other) {
    versions += other.versions;
    bytes += other.bytes;
    changes += other.changes;
    skipped += other.skipped;
    failed += other.failed;
    gone += other.gone;
    held += other.held;
  }
};
BOOST_DESCRIBE_STRUCT(PassCounts, (), (versions, bytes, changes, skipped, failed, gone, held))

// Limits what an import removes if its source is emptied gradually, which to a single pass looks
// like ordinary deletes.
struct RemovalBudget {
  static constexpr std::uint64_t kMarginMin = 10;

  std::uint64_t remaining = kMarginMin;  // for the current pass
  std::uint64_t peak_versions = 0;       // the most that the source has had
  bool has_shrunk = false;               // too far below the peak; this is final

  // After a complete pass.
  void renew(const PassCounts& pass);
};
BOOST_DESCRIBE_STRUCT(RemovalBudget, (), (remaining, peak_versions, has_shrunk))

// By setting, a digest of the value that the import last wrote. Any other local value is the
// operator's, and is not overwritten.
using AppliedSettings = JsonMap<std::string>;

// Written by the job. It outlives the import, until the bucket is deleted or imported again.
struct ImportProgress {
  std::string endpoint{};
  std::string source_bucket{};
  std::string phase = kCopying;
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

  AppliedSettings applied_settings{};

  bool has_ended() const { return phase == kFinished || phase == kCancelled; }
};
BOOST_DESCRIBE_STRUCT(ImportProgress, (),
                      (endpoint, source_bucket, phase, started_ms, updated_ms, cursor,
                       pass_started_ms, pass, last_pass, last_pass_started_ms, caught_up_ms,
                       source_versions, source_bytes, versions_copied, versions_removed,
                       bytes_copied, bytes_per_second, problems, error, running_finish_id,
                       finish_id, finish_error, is_relisting, difference_count, difference_pages,
                       applied_settings, removals))

}  // namespace predastore::importer
