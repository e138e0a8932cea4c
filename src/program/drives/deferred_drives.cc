#include "drives/deferred_drives.h"

#include <algorithm>

namespace predastore::drives {

Task<std::set<std::string>> find_first_labels(Environment env,
                                              const shard::DriveSetOptions* options) {
  constexpr std::size_t kFileMaxBytes = 1 << 20;
  const auto is_labelled = [](const shard::DrivePart& part) {
    return part.at.pool && !part.at.pool->is_default();
  };
  std::set<std::string> found;
  if (std::ranges::none_of(options->drives, is_labelled)) co_return found;
  const auto text = co_await read_file(env.files, options->list_path, kFileMaxBytes);
  if (!text) co_return found;
  const auto list = shard::decode_drive_list(text->text());
  if (!list || !std::ranges::all_of(list->drives, &Pool::is_default, &shard::KnownDrive::pool))
    co_return found;
  for (const shard::DrivePart& part : options->drives) {
    if (!is_labelled(part) ||
        std::ranges::count(list->drives, part.at.place, &shard::KnownDrive::place) > 0)
      continue;
    const std::string path = part.at.directory + "/drive.id";
    const auto identity = co_await read_file(env.files, path, kFileMaxBytes);
    if (!identity && identity.error().code == ErrorCode::NotFound) found.insert(part.at.directory);
  }
  co_return found;
}

}  // namespace predastore::drives
