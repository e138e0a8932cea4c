#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/json/codec.h"

// Parts of stored records and of orders, as JSON. See docs/internals/formats/import.md.
namespace predastore::copy {

// MinIO's drives or a tree of files, which one node can read.
struct DirectorySpec {
  std::vector<std::string> paths{};  // absolute
  std::string node{};                // its name; empty in a request: the node that receives it
  std::uint64_t node_id = 0;         // set by validate_source()
  std::optional<std::string> deployment{};  // set at the start; other drives are then rejected
  friend bool operator==(const DirectorySpec&, const DirectorySpec&) = default;
};
BOOST_DESCRIBE_STRUCT(DirectorySpec, (), (paths, node, node_id, deployment))

struct SourceSpec {
  std::string endpoint{};  // http(s)://HOST[:PORT], or NODE:PATH for directories
  std::string region{};
  std::string access_key_id{};
  std::string secret_access_key{};
  std::string session_token{};
  std::string ca_pem{};  // empty: the system's CAs
  bool is_virtual_hosted = false;
  std::optional<DirectorySpec> directories{};
  friend bool operator==(const SourceSpec&, const SourceSpec&) = default;
};
BOOST_DESCRIBE_STRUCT(SourceSpec, (),
                      (endpoint, region, access_key_id, secret_access_key, session_token, ca_pem,
                       is_virtual_hosted, directories))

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

// The result of a task, and the kind of a difference.
enum class Outcome : std::uint8_t {
  unknown,  // a name that this release cannot decode
  done,
  gone,    // deleted or replaced at the source since the listing
  kept,    // not removed, because the source still has it
  copied,  // by Action::sync
  // Differences.
  skipped,  // can never be copied
  failed,   // could not be copied, removed or compared
  changed,  // was written or deleted during the comparison
  content,  // the bytes or the metadata differ
  setting,  // of the bucket; the key is the setting's name
  // Replication.
  sent,
  obsolete,
  full,
  unsafe,     // the destination must be paused
  displaced,  // a recheck found an older replica, or none
};
constexpr std::array<std::string_view, 15> json_names(Outcome /*tag*/) {
  return {"",        "done",    "gone", "kept",     "copied", "skipped", "failed",   "changed",
          "content", "setting", "sent", "obsolete", "full",   "unsafe",  "displaced"};
}
inline std::string outcome_name(Outcome outcome) {
  return std::string{json_names(outcome)[static_cast<std::size_t>(outcome)]};
}

struct Difference {
  Outcome kind{};
  std::string key{};
  std::string version_id{};
  std::string detail{};
  std::optional<std::int64_t> since_ms{};  // standby: an earlier state lacks this difference
  friend bool operator==(const Difference&, const Difference&) = default;
};
BOOST_DESCRIBE_STRUCT(Difference, (), (kind, key, version_id, detail, since_ms))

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
  std::uint64_t held = 0;    // only in a pass of an earlier release; also counted as failed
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

// By setting, a digest of the value that the import last wrote. Any other local value is the
// operator's, and is not overwritten.
using AppliedSettings = JsonMap<std::string>;

}  // namespace predastore::copy
