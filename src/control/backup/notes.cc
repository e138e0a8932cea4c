#include "backup/notes.h"

#include <fmt/format.h>

#include <charconv>
#include <utility>

#include "base/count_text.h"
#include "env/utc.h"
#include "meta/settings.h"
#include "meta/state/restore.h"
#include "repair/maintenance/adopter.h"

namespace predastore::backup {
namespace {

constexpr std::uint32_t kSettingsMax = 1000;
constexpr const char* kDivergedNote =
    "the journal has changes that the metadata lacks, because a node ran from a snapshot while it "
    "could not reach the others. Acknowledged writes may be missing. Their shards are kept until "
    "`predastore cluster set --sweep on`";

std::vector<std::string> notes_of(const meta::SettingPage& page) {
  std::uint64_t made_ms = 0;
  bool is_recovered = false;
  const char* source = "a backup of";
  std::size_t looked = 0;
  repair::AdoptResult sum;
  for (const auto& [name, value] : page.settings) {
    if (name == meta::kRestoredFrom) {
      (void)std::from_chars(value.data(), value.data() + value.size(), made_ms);
    } else if (name == meta::settings::kIsRecovered.name) {
      if (value == std::to_string(meta::settings::kHasDiverged)) return {kDivergedNote};
      is_recovered = true;
    } else if (name == meta::settings::kIsRestoredFromDrives.name) {
      source = "the drives, up to";
    } else if (const auto result = repair::AdoptResult::decode(value)) {
      ++looked;
      sum.adopted += result->adopted;
      sum.unnamed_chunks += result->unnamed_chunks;
      sum.unnamed_bytes += result->unnamed_bytes;
    }
  }
  if (made_ms == 0 && !is_recovered) return {};
  std::string reverted =
      "a metadata restore or recovery may have reverted default encryption, versioning, Object "
      "Lock retentions and holds, access policies, and key revocations and rotations. Check them "
      "as \"Check protections after a restore or recovery\" in the manual describes; `predastore "
      "cluster set --sweep on` ends this warning";
  if (made_ms == 0) return {std::move(reverted)};
  const std::string made = utc_text(WallTime{std::chrono::milliseconds{made_ms}});
  return {fmt::format(
              "the metadata was restored from {} {} UTC; {} drives: "
              "{} had moved since, {} ({} bytes with parity) {} "
              "orphaned; `heal lost` lists objects without data (delete none until all nodes have "
              "finished). The sweep is off until `predastore cluster set --sweep on`",
              source, made, count_text(looked, "node has scanned its", "nodes have scanned their"),
              count_text(sum.adopted, "shard", "shards"),
              count_text(sum.unnamed_chunks, "chunk", "chunks"), sum.unnamed_bytes,
              sum.unnamed_chunks == 1 ? "was written since and is" : "were written since and are"),
          std::move(reverted)};
}

}  // namespace

Task<Result<std::uint64_t>> fetch_orphaned_bytes(meta::SettingsService* meta, Instant deadline) {
  constexpr meta::Setting<repair::AdoptResult> kResults{meta::settings::kAdoptionResultName};
  PREDA_CO_TRY(const auto results, co_await kResults.list(*meta, deadline));
  std::uint64_t sum = 0;
  for (const auto& [node, result] : results) sum += result.unnamed_bytes;
  co_return sum;
}

Task<Result<std::vector<std::string>>> restore_notes(meta::SettingsService* meta,
                                                     Instant deadline) {
  const auto page =
      co_await meta->list_settings(meta::kRestoreSettings, "", kSettingsMax, deadline);
  if (!page) co_return page.error();
  co_return notes_of(*page);
}

}  // namespace predastore::backup
