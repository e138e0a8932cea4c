#pragma once

#include <boost/describe/class.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "shard/store/shard_store.h"

// What the scrub stores on its drive: docs/internals/formats/shard_file.md. It is a separate file,
// because damage often causes a rebuild of the index.
namespace predastore::shard {

inline constexpr const char* kScrubRecordFile = "scrub.json";

struct ScrubPass {
  bool has_priority = false;
  // Files up to this id are verified, and their findings are in the repair queue.
  std::optional<std::uint64_t> cursor{};
  std::uint64_t done_bytes = 0;
  std::uint64_t total_bytes = 0;
  std::uint64_t damage_count = 0;
  bool must_repeat = false;  // new damage has appeared behind the cursor
  std::string failure{};     // why a file was skipped
};
BOOST_DESCRIBE_STRUCT(ScrubPass, (),
                      (has_priority, cursor, done_bytes, total_bytes, damage_count, must_repeat,
                       failure))

// Identifies damage, regardless of which reader found it.
struct Fingerprint {
  std::uint64_t item = 0;  // the records of one shard in one file, or a part of a file's frame
  std::uint64_t file = 0;
};
Fingerprint fingerprint_of(const Damage& damage);
Fingerprint fingerprint_of_journal_file(std::string_view name);

struct ScrubRecord {
  // True if the damage is new. Damage is forgotten after a complete pass during which neither the
  // scrub nor a read has found it.
  bool remember(Fingerprint damage);
  void complete_pass(WallTime now, std::uint64_t damage_count);
  // False if the fault belongs to the previous incident.
  bool add_fault(WallTime now);
  std::uint32_t fault_count(WallTime now) const;
  std::chrono::seconds age(WallTime now) const;  // see ScrubStatus

  std::string drive{};
  bool is_suspect = false;
  std::optional<ScrubPass> pass{};
  std::int64_t created_ms = 0;
  std::optional<std::int64_t> last_pass_ms{};
  std::uint64_t last_damage_count = 0;
  // Sorted fingerprints, from before and after the end of the last pass.
  std::vector<std::uint64_t> earlier_damage{};
  std::vector<std::uint64_t> recent_damage{};
  std::vector<std::int64_t> faults_ms{};
  std::optional<std::int64_t> identity_created_ms{};  // of drive.id, which reveals a copied drive
  std::optional<std::int64_t> checking_since_ms{};    // the opening after a crash or a copy
  std::uint32_t crc32 = 0;  // of the text before this field, which must stay the last one
};
BOOST_DESCRIBE_STRUCT(ScrubRecord, (),
                      (drive, is_suspect, pass, created_ms, last_pass_ms, last_damage_count,
                       earlier_damage, recent_damage, faults_ms, identity_created_ms,
                       checking_since_ms, crc32))

std::string encode_scrub_record(ScrubRecord record);
Result<ScrubRecord> decode_scrub_record(std::string_view text);

// Returns a new record if the drive has none, and a suspect one if the file is unreadable.
Task<ScrubRecord> load_scrub_record(Environment env, std::string directory, DriveId drive);
Task<Result<void>> store_scrub_record(Environment env, std::string directory, ScrubRecord record);

}  // namespace predastore::shard
