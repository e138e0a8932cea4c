#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "meta/object_service.h"

// What `predastore bucket restore` changes. The job and the dry run use the same plan.
namespace predastore::repair {

struct RestoreSpec {
  std::string bucket;
  Incarnation incarnation{};
  std::string prefix{};
  std::int64_t at_ms = 0;  // versions up to and including this time count

  // As the argument of a job.
  std::string encode() const;
  static std::optional<RestoreSpec> decode(const std::string& argument);
};

enum class RestoreAction : std::uint8_t {
  add_marker,      // the key did not exist then
  remove_markers,  // the key was only deleted since
  copy,            // the key was overwritten since
};

// With more delete markers the version is copied, so that one command restores a key.
inline constexpr std::size_t kRestoreMarkersMax = 1000;

struct KeyRestore {
  std::string key;
  RestoreAction action = RestoreAction::add_marker;
  ObjectRecord current{};
  ObjectRecord wanted{};                  // the version to restore, unless a marker is added
  std::vector<std::string> marker_ids{};  // to remove, newest first

  std::uint64_t copied_bytes() const {
    return action == RestoreAction::copy ? wanted.size_bytes : 0;
  }
};

// Plans one key from its versions, which are added newest first.
class KeyPlanner {
 public:
  KeyPlanner(std::string key, std::int64_t at_ms) : key_(std::move(key)), at_ms_(at_ms) {}

  const std::string& key() const { return key_; }
  void add(const ObjectRecord& version);
  bool is_decided() const { return wanted_.has_value(); }  // older versions do not matter
  std::optional<KeyRestore> plan() const;                  // none: the key needs no change

 private:
  std::string key_;
  std::int64_t at_ms_;
  std::optional<ObjectRecord> current_;
  std::optional<ObjectRecord> wanted_;
  std::vector<std::string> marker_ids_;
  bool needs_copy_ = false;
};

struct RestorePage {
  std::vector<KeyRestore> changes;
  std::uint64_t key_count = 0;  // includes the keys that need no change
  std::string last_key;         // the next page starts after it
  bool is_truncated = false;
};

// Plans the keys after `after_key` that one listing of `page_size` versions covers, and at least
// one key. `meta` outlives the call.
Task<Result<RestorePage>> plan_restore(meta::ObjectService* meta, RestoreSpec spec,
                                       std::string after_key, std::uint32_t page_size,
                                       Instant deadline);

}  // namespace predastore::repair
