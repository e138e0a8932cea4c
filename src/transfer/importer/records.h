#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/json/codec.h"
#include "copy/records.h"
#include "importer/phase.h"

// The stored state of a bucket's import, as JSON. See docs/internals/formats/import.md.
namespace predastore::importer {

struct FinishRequest {
  std::uint64_t id = 0;  // above ImportProgress::finish_id while the request is pending
  bool verifies_bytes = false;
  bool accepts_differences = false;
  bool checks_versions = true;  // false: compares only the listings
  bool is_dry_run = false;      // never opens the bucket
  bool accepts_deletes = false;
  bool keeps_deleted = false;
  bool accepts_lost_settings = false;
  friend bool operator==(const FinishRequest&, const FinishRequest&) = default;
};
BOOST_DESCRIBE_STRUCT(FinishRequest, (),
                      (id, verifies_bytes, accepts_differences, checks_versions, is_dry_run,
                       accepts_deletes, keeps_deleted, accepts_lost_settings))

// Removes the marked versions before the cutover.
struct RemovalRequest {
  std::uint64_t id = 0;  // above ImportProgress::removal_id while the request is pending
  copy::Amount accepted{};
  copy::Amount limit{};  // of ImportProgress::removed(), so that an interruption does not renew it
  friend bool operator==(const RemovalRequest&, const RemovalRequest&) = default;
};
BOOST_DESCRIBE_STRUCT(RemovalRequest, (), (id, accepted, limit))

// What the operator requested. It holds the credentials, and is deleted when the import ends.
struct ImportSpec {
  copy::SourceSpec source{};
  std::string source_bucket{};
  bool checks_etags = true;
  bool follows_emptied = false;              // every finish request accepts the deletes
  std::vector<std::string> unlisted_keys{};  // readable at the source, but not in its listings
  FinishRequest finish{};
  RemovalRequest removal{};
  bool wants_all_buckets = false;  // the operator imports the whole source
  bool is_conversion = false;      // a VolumeConversion copies the bucket, instead of the job
  friend bool operator==(const ImportSpec&, const ImportSpec&) = default;
};
BOOST_DESCRIBE_STRUCT(ImportSpec, (),
                      (source, source_bucket, checks_etags, follows_emptied, unlisted_keys, finish,
                       removal, wants_all_buckets, is_conversion))

// Written by the job. It outlives the import, until the bucket is deleted or imported again.
struct ImportProgress {
  std::string endpoint{};
  std::string source_bucket{};
  Phase phase = Phase::copying;
  std::int64_t started_ms = 0;
  std::int64_t updated_ms = 0;

  std::string cursor{};  // the current pass is complete through this key, in hexadecimal
  std::int64_t pass_started_ms = 0;
  copy::PassCounts pass{};
  std::optional<copy::PassCounts> last_pass{};  // the last complete one
  std::int64_t last_pass_started_ms = 0;
  // When the last complete pass without failures started. Older writes are imported, or skipped.
  std::int64_t caught_up_ms = 0;
  std::optional<std::uint64_t> source_versions{};  // absent until they are counted
  std::optional<std::uint64_t> source_bytes{};

  std::uint64_t versions_copied = 0;
  std::uint64_t versions_removed = 0;
  std::uint64_t bytes_removed = 0;
  copy::Amount marked{};         // by the last walk over the whole bucket
  std::uint64_t removal_id = 0;  // of the last RemovalRequest that has ended
  std::string removal_error{};   // why it did not remove all that it accepted
  std::uint64_t bytes_copied = 0;
  std::uint64_t bytes_per_second = 0;        // read from the source in the last seconds
  std::vector<copy::Difference> problems{};  // the first skipped or failed versions of a pass
  std::string error{};                       // why the pass cannot continue; it is retried

  std::uint64_t running_finish_id = 0;  // of the FinishRequest that the phase belongs to
  std::uint64_t finish_id = 0;          // of the last FinishRequest that has ended
  std::string finish_error{};           // why it could not compare; empty if it did
  bool is_relisting = false;            // the comparison is in its second pass
  std::uint64_t difference_count = 0;
  std::uint32_t difference_pages = 0;
  std::uint64_t accepted_settings = 0;          // of the differences
  std::optional<copy::Amount> cutover_limit{};  // as RemovalRequest::limit, for the FinishRequest
  bool lacks_consent = false;  // the last FinishRequest neither accepted nor kept many deletes

  copy::AppliedSettings applied_settings{};

  copy::Amount removed() const { return {versions_removed, bytes_removed}; }
  bool has_ended() const { return is_final(phase); }
};
BOOST_DESCRIBE_STRUCT(ImportProgress, (),
                      (endpoint, source_bucket, phase, started_ms, updated_ms, cursor,
                       pass_started_ms, pass, last_pass, last_pass_started_ms, caught_up_ms,
                       source_versions, source_bytes, versions_copied, versions_removed,
                       bytes_copied, bytes_per_second, problems, error, running_finish_id,
                       finish_id, finish_error, is_relisting, difference_count, difference_pages,
                       applied_settings, bytes_removed, marked, removal_id, removal_error,
                       accepted_settings, cutover_limit, lacks_consent))

// What the cutover does with the marked versions.
enum class MarkedAction : std::uint8_t { remove, keep, undecided };
inline MarkedAction action_for_marked(const ImportSpec& spec, const FinishRequest& request,
                                      const ImportProgress& progress) {
  if (request.keeps_deleted) return MarkedAction::keep;
  if (request.accepts_deletes || spec.follows_emptied) return MarkedAction::remove;
  copy::Amount all{progress.source_versions.value_or(0), progress.source_bytes.value_or(0)};
  all += progress.marked;
  const copy::Amount one_percent{all.versions / 100, all.bytes / 100};
  if (!progress.marked.exceeds(one_percent)) return MarkedAction::remove;
  return request.accepts_differences ? MarkedAction::keep : MarkedAction::undecided;
}

}  // namespace predastore::importer
