#include "backup/notes.h"

#include <fmt/format.h>

#include <charconv>

#include "env/utc.h"
#include "meta/state/restore.h"
#include "repair/maintenance/adopter.h"

namespace predastore::backup {
namespace {

constexpr std::uint32_t kSettingsMax = 1000;

std::vector<std::string> notes_of(const meta::SettingPage& page) {
  std::uint64_t made_ms = 0;
  std::size_t looked = 0;
  repair::AdoptResult sum;
  for (const auto& [name, value] : page.settings) {
    if (name == meta::kRestoredFrom) {
      (void)std::from_chars(value.data(), value.data() + value.size(), made_ms);
    } else if (const auto result = repair::AdoptResult::decode(value)) {
      ++looked;
      sum.adopted += result->adopted;
      sum.unnamed_chunks += result->unnamed_chunks;
      sum.unnamed_bytes += result->unnamed_bytes;
    }
  }
  if (made_ms == 0) return {};
  const std::string made = utc_text(WallTime{std::chrono::milliseconds{made_ms}});
  return {fmt::format(
      "the metadata was restored from a backup of {} UTC; {} nodes have scanned their drives: {} "
      "shards had moved since, {} chunks ({} bytes with parity) were written since and are "
      "orphaned; `heal status` lists objects without data (delete none until all nodes have "
      "finished). The sweep is off until `predastore cluster set --sweep on`",
      made, looked, sum.adopted, sum.unnamed_chunks, sum.unnamed_bytes)};
}

}  // namespace

Task<std::vector<std::string>> restore_notes(meta::SettingsService* meta, Instant deadline) {
  const auto page =
      co_await meta->list_settings(meta::kRestoreSettings, "", kSettingsMax, deadline);
  if (!page) co_return std::vector<std::string>{};
  co_return notes_of(*page);
}

}  // namespace predastore::backup
