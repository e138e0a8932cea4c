#include "raft/copies/log_copy.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace predastore::raft {
namespace {

constexpr std::size_t kManifestMaxBytes = 32u << 20;
constexpr std::size_t kPieceBytes = 1u << 20;

Task<Result<void>> append(std::shared_ptr<LogCopy> copy, std::vector<Entry> entries) {
  co_return co_await copy->log->append(std::move(entries));
}

}  // namespace

std::string checkpoint_directory_in(const std::string& directory,
                                    const SnapshotManifest& manifest) {
  return fmt::format("{}{}.{:016x}", directory, kCheckpointFile, manifest.id);
}

bool has_meta_file(const std::vector<std::string>& names, std::string_view path) {
  return std::ranges::find(names, path.substr(path.rfind('/') + 1)) != names.end();
}

Task<Result<SnapshotManifest>> load_checkpoint(FileSystem* files, std::string directory) {
  PREDA_CO_TRY(const Buffer bytes,
               co_await read_file(*files, directory + kCheckpointFile, kManifestMaxBytes));
  co_return decode_manifest(bytes);
}

Task<Result<void>> store_copy_id(FileSystem* files, std::string directory, std::uint64_t id) {
  PREDA_CO_CHECK(co_await files->create_directories(directory + "/meta"));
  Buffer bytes = Buffer::take(encode_copy_id(id));
  co_return co_await write_file_durably(*files, directory + kCopyIdFile, std::move(bytes));
}

Task<Result<void>> store_has_copies(FileSystem* files, std::string directory, bool has_copies) {
  PREDA_CO_TRY(const std::vector<std::string> names, co_await files->list(directory + "/meta"));
  const bool exists = has_meta_file(names, kHasCopiesFile);
  if (!exists && (!has_copies || !has_meta_file(names, kCopyIdFile))) co_return Result<void>{};
  if (!exists) co_return co_await write_file_durably(*files, directory + kHasCopiesFile, Buffer{});
  if (!has_copies) {
    PREDA_CO_CHECK(co_await files->remove(directory + kHasCopiesFile));
  }
  co_return co_await files->sync_directory(directory + "/meta");
}

Task<Result<void>> open_log(std::shared_ptr<LogCopy> copy, std::string log_directory,
                            std::uint64_t file_size_bytes) {
  EntryLogOptions options;
  options.directory = copy->directory + log_directory;
  options.file_size_bytes = file_size_bytes;
  const std::string directory = options.directory;
  PREDA_CO_TRY(copy->log, co_await EntryLog::open(copy->drive->files(), std::move(options)));
  PREDA_CO_TRY(copy->vote, co_await VoteFile::open(copy->drive->files(), directory));
  co_return Result<void>{};
}

Task<Result<void>> catch_up(std::shared_ptr<LogCopy> copy, EntryLog* log, Duration within) {
  const TermLog& own = copy->log->terms();
  std::uint64_t same = std::min(own.last_index(), log->terms().last_index());
  const std::uint64_t base = std::max(own.base_index(), log->terms().base_index());
  while (same > base && own.term_at(same) != log->terms().term_at(same)) --same;
  if (same < base || own.term_at(same) != log->terms().term_at(same))
    co_return make_error(ErrorCode::NotFound,
                         "the log no longer has the entries that the copy needs");
  while (same < log->terms().last_index()) {
    PREDA_CO_TRY(std::vector<Entry> entries,
                 co_await log->read(same + 1, log->terms().last_index(), kPieceBytes));
    same = entries.back().index;
    PREDA_CO_CHECK(co_await copy->drive->in_time(append(copy, std::move(entries)), within));
  }
  co_return Result<void>{};
}

Task<Result<void>> remove_leftovers(std::shared_ptr<LogCopy> copy) {
  FileSystem& files = copy->drive->files();
  const std::string kept = checkpoint_directory_in(copy->directory, copy->checkpoint);
  PREDA_CO_TRY(const std::vector<std::string> names, co_await files.list(copy->directory));
  for (const std::string& name : names) {
    const std::string path = copy->directory + "/" + name;
    const bool is_state = path.starts_with(copy->directory + kCheckpointFile + ".");
    if (!is_state || path.starts_with(kept)) continue;
    if (path.ends_with(kChecksumsSuffix)) {
      PREDA_CO_CHECK(co_await files.remove(path));
    }
    PREDA_CO_CHECK(co_await files.remove_tree(path.substr(0, kept.size())));
  }
  co_return Result<void>{};
}

}  // namespace predastore::raft
