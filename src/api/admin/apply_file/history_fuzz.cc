#include "admin/apply_file/history.h"
#include "base/assert.h"

// A decoded history accepts an edit, and round-trips through its encoding.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore::admin;
  const std::string stored{reinterpret_cast<const char*>(data), size};
  const auto root = HistoryRoot::decode(stored);
  auto history = ApplyHistory::decode(root ? root->text : stored);
  if (!history) return 0;
  const auto again = ApplyHistory::decode(history->encode());
  PREDA_ASSERT(again && again->encode() == history->encode());

  const SeenFile file{"n1", {{"users/app//", "hash"}}};
  if (history->is_outdated(file)) history->skip(file);
  const SettingPaths edits = history->find_edits(file);
  history->begin(file, edits, false);
  history->finish(file, edits);
  PREDA_ASSERT(history->has_seen(file));
  for (const std::string& path : history->disabled) (void)SettingPath::parse(path).kind();
  return 0;
}
