#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "admin/apply_file/settings.h"
#include "env/environment.h"
#include "meta/settings_service.h"

// What the cluster remembers of its nodes' apply files: docs/internals/formats/apply_history.md.
namespace predastore::admin {

// The file as one node sees it now.
struct SeenFile {
  std::string node;
  Fingerprints settings;
  bool is_empty = false;  // `settings` has only PREDASTORE_BUCKETS, and nothing has left the file
  std::string digest = digest_of(settings) + (is_empty ? "-" : "");
};

// Pure.
class ApplyHistory {
 public:
  bool knows(const std::string& node) const { return baseline_of(node) != nullptr; }
  bool has_seen(const SeenFile& file) const;  // and has applied it completely
  bool is_latest(const SeenFile& file) const;
  // Other nodes have applied this file, and a later one, since this node's previous file.
  bool is_outdated(const SeenFile& file) const;
  bool has_unfinished_edit() const;
  // Adds the settings of the node's previous file, other than targets, that `file` lacks.
  SeenFile with_previous_entries(SeenFile file) const;

  // The settings that differ from the node's previous file, unless another node has applied them.
  // Includes those that have left the file.
  SettingPaths find_edits(const SeenFile& file) const;
  // For a node without a previous file: the `cautious` settings of entries that no node has had.
  SettingPaths find_first_edits(const SeenFile& file, SettingPaths cautious) const;

  void skip(const SeenFile& file);  // an outdated one
  // Until finish(), the edits differ from every value. So the node repeats them after a crash, and
  // a return to the previous file undoes those that were stored.
  void begin(const SeenFile& file, const SettingPaths& edits, bool is_first);
  void finish(const SeenFile& file, const SettingPaths& edits);
  // For a node whose unchanged file has become the latest again. Returns whether it was behind.
  bool catch_up(const SeenFile& file);

  std::string encode() const;
  static std::optional<ApplyHistory> decode(std::string_view text);

  SettingPaths disabled;  // the keys and lifecycle rules that an edit has disabled
  SettingPaths deferred;  // the missing identities that a standby has left to its source

 private:
  // The previous file of some nodes.
  struct Baseline {
    std::vector<std::string> nodes{};
    std::string digest{};        // empty during an edit
    std::uint64_t sequence = 0;  // of the last file that the nodes have reached
    Fingerprints settings{};
  };

  const Baseline* baseline_of(const std::string& node) const;
  void set_baseline(const std::string& node, Baseline next);
  // The file's first occurrence since the node's previous file; 0 if there is none.
  std::uint64_t sequence_of(const SeenFile& file) const;

  std::uint64_t sequence_ = 0;        // of the last digest
  std::vector<std::string> digests_;  // of the latest files, oldest first
  Fingerprints applied_;
  std::vector<Baseline> baselines_;  // least recently changed first
};

// The first of the settings that hold the history.
struct HistoryRoot {
  std::uint64_t generation = 0;
  std::uint64_t writer = 0;
  std::uint32_t further_pages = 0;
  std::string text{};

  std::string encode() const;
  static std::optional<HistoryRoot> decode(std::string_view stored);
};

struct StoredHistory {
  ApplyHistory history{};
  std::optional<std::string> root{};  // as it was read
};

// A damaged history counts as empty.
Task<Result<StoredHistory>> fetch_history(meta::SettingsService* meta, Instant deadline);
// Conflict if another node has stored one since the fetch.
Task<Result<void>> store_history(Environment env, meta::SettingsService* meta,
                                 const StoredHistory* stored, Instant deadline);

}  // namespace predastore::admin
