#include "journal/storage/fragment_check.h"

#include <fmt/format.h>

#include "journal/format/fragment.h"
#include "journal/storage/fragment_store.h"

namespace predastore::journal {
namespace {

Task<Result<Buffer>> load_verified(ClusterId cluster, FileSystem* files, std::string path,
                                   FragmentName name) {
  const FileMode mode{.past_cache = true};
  PREDA_CO_TRY(const auto file, co_await files->open(path, mode));
  // One more byte reveals a file that is too long.
  const std::size_t size_bytes = name.piece.fragment_bytes() + sizeof(std::uint64_t) + 1;
  PREDA_CO_TRY(const Buffer bytes, co_await file->read(0, size_bytes));
  co_return verify_fragment(cluster, name, bytes);
}

}  // namespace

Task<Result<std::uint64_t>> verify_fragment_file(ClusterId cluster, FileSystem* files,
                                                 std::string path) {
  const std::string file_name = path.substr(path.rfind('/') + 1);
  const Result<FragmentName> name = parse_file_name(file_name);
  if (!name || name->piece.kind == PieceKind::overrun) co_return std::uint64_t{0};
  const Result<Buffer> bytes = co_await load_verified(cluster, files, path, *name);
  if (bytes) co_return std::uint64_t{bytes->size()};
  const Error& error = bytes.error();
  if (error.code == ErrorCode::NotFound) co_return std::uint64_t{0};
  if (error.code != ErrorCode::Corruption && error.code != ErrorCode::Io) co_return error;
  co_return make_error(ErrorCode::Corruption,
                       fmt::format("the journal file {} is damaged: {}", file_name, error.detail));
}

Task<std::vector<std::string>> check_fragment_files(ClusterId cluster, FileSystem* files,
                                                    std::string drive_directory) {
  std::vector<std::string> problems;
  const std::string directory = drive_directory + kJournalDirectory;
  const auto names = co_await files->list(directory);
  if (!names) {
    if (names.error().code != ErrorCode::NotFound) problems.push_back(names.error().detail);
    co_return problems;
  }
  for (const std::string& name : *names) {
    const std::string path = fmt::format("{}/{}", directory, name);
    const auto verified = co_await verify_fragment_file(cluster, files, path);
    if (!verified) problems.push_back(verified.error().detail);
  }
  co_return problems;
}

}  // namespace predastore::journal
