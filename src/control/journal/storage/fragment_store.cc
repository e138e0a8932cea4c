#include "journal/storage/fragment_store.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "journal/format/fragment.h"

namespace predastore::journal {
namespace {

constexpr const char* kTemporaryFile = "/incoming";

// Shards stop at 5 % or 64 MiB of free space. The journal continues beyond that, so that it can
// record the deletes that free space. The rest is for tombstones, compaction and the metadata.
bool has_space(const SpaceInfo& space, const DriveReport& drive, const PieceName& piece) {
  if (piece.kind == PieceKind::overrun) return true;
  const std::uint64_t capacity_bytes = std::min(space.capacity_bytes, drive.capacity_bytes);
  const std::uint64_t reserve_bytes = std::max<std::uint64_t>(capacity_bytes / 50, 32U << 20);
  const std::uint64_t for_segments = piece.is_checkpoint() ? reserve_bytes / 2 : 0;
  return space.free_bytes >= reserve_bytes + for_segments + piece.fragment_bytes();
}

Task<Result<void>> write_and_sync(FileSystem* files, std::string path, BufferChain bytes) {
  const FileMode mode{.write = true, .create = true, .exclusive = true};
  (void)co_await files->remove(path);  // left by a crash
  PREDA_CO_TRY(const auto file, co_await files->open(path, mode));
  if (!bytes.empty()) {
    PREDA_CO_CHECK(co_await file->write(0, std::move(bytes)));
  }
  PREDA_CO_CHECK(co_await file->sync());
  co_await file->forget_cached();
  co_return Result<void>{};
}

}  // namespace

FileSystem& FragmentStore::files_of(const LocalDrive& drive) const {
  return drive.access ? drive.access->files() : env_.files;
}

Task<Result<Response>> FragmentStore::execute(rpc::MessageType type, Request request,
                                              Instant deadline) {
  const std::vector<LocalDrive> drives = drives_();
  if (type == rpc::MessageType::survey_drives) {
    Response response;
    for (const LocalDrive& drive : drives) {
      if (drive.is_working)
        response.drives.push_back(drive.report);
      else
        response.failed_drives.push_back(drive.report.place);
    }
    for (DriveReport& report : response.drives)
      report.has_unlisted_damage = !damaged_[report.id].is_listed;
    co_return response;
  }
  const auto drive = std::ranges::find(drives, request.drive,
                                       [](const LocalDrive& each) { return each.report.id; });
  if (drive == drives.end() || !drive->is_working)
    co_return make_error(ErrorCode::Unavailable, "the drive is offline");
  if (type == rpc::MessageType::list_fragments) co_return co_await list(*drive, request.name);
  if (type == rpc::MessageType::fetch_fragment) co_return co_await fetch(*drive, request.name);
  if (type == rpc::MessageType::remove_fragments)
    co_return co_await remove(*drive, std::move(request.names));
  PREDA_ASSERT(type == rpc::MessageType::store_fragment);
  co_return co_await store(*drive, std::move(request), deadline);
}

Task<bool> FragmentStore::has_fragments() {
  const std::vector<LocalDrive> drives = drives_();
  for (const LocalDrive& drive : drives) {
    if (!drive.is_working) continue;
    const auto listed = co_await list(drive, std::string{});
    if (listed && !listed->names.empty()) co_return true;
  }
  co_return false;
}

bool FragmentStore::report_damage(ShortDriveId drive, const std::set<std::string>& names) {
  DamagedFiles& damaged = damaged_[drive.value()];
  if (!std::ranges::includes(damaged.names, names)) damaged = {names, false};
  return damaged.is_listed;
}

Task<Result<Response>> FragmentStore::list(LocalDrive drive, std::string after) {
  auto names = co_await files_of(drive).list(drive.directory + kJournalDirectory);
  Response response;
  if (!names && names.error().code == ErrorCode::NotFound) names = std::vector<std::string>{};
  if (!names) co_return names.error();
  for (std::string& name : *names) {
    if (response.names.size() == kNamesPerMessageMax) break;
    if (name <= after) continue;
    const auto parsed = parse_file_name(name);
    if (parsed || parsed.error().code == ErrorCode::Unsupported)
      response.names.push_back(std::move(name));
  }
  DamagedFiles& damaged = damaged_[drive.report.id];
  std::ranges::set_intersection(response.names, damaged.names,
                                std::back_inserter(response.damaged));
  if (response.names.size() < kNamesPerMessageMax) damaged.is_listed = true;
  co_return response;
}

Task<Result<Response>> FragmentStore::fetch(LocalDrive drive, std::string name) {
  PREDA_CO_CHECK(parse_file_name(name));
  const std::string path = drive.directory + kJournalDirectory + "/" + name;
  Response response;
  PREDA_CO_TRY(response.file, co_await read_file(files_of(drive), path, kFragmentFileMaxBytes));
  co_return response;
}

// Order of writes: the temporary file and its sync, the rename, the sync of the directory. A file
// with a valid name is therefore complete.
Task<Result<Response>> FragmentStore::store(LocalDrive drive, Request request, Instant deadline) {
  PREDA_CO_TRY(const FragmentName name, parse_file_name(request.name));
  Semaphore& lock = write_locks_.try_emplace(drive.report.id, env_.clock, 1).first->second;
  PREDA_CO_CHECK(co_await lock.acquire(1, deadline));
  const SemaphoreHold hold{lock, 1};
  FileSystem& files = files_of(drive);
  // The id file is missing beneath the mount point of a disk that was unmounted (rule 22).
  const FileMode reading{};
  PREDA_CO_CHECK(co_await files.open(drive.directory + "/drive.id", reading));
  PREDA_CO_TRY(const SpaceInfo space, co_await files.space(drive.directory));
  if (!has_space(space, drive.report, name.piece))
    co_return make_error(ErrorCode::NoSpace, "the file system is full");

  const std::string directory = drive.directory + kJournalDirectory;
  const std::string temporary = directory + kTemporaryFile;
  PREDA_CO_CHECK(co_await files.create_directories(directory));
  const Result<void> written = co_await write_and_sync(&files, temporary, std::move(request.file));
  if (!written) {
    (void)co_await files.remove(temporary);
    co_return written.error();
  }
  PREDA_CO_CHECK(co_await files.rename(temporary, directory + "/" + request.name));
  PREDA_CO_CHECK(co_await files.sync_directory(directory));
  co_return Response{};
}

// Not synced: a file that returns after a power cut is removed again.
Task<Result<Response>> FragmentStore::remove(LocalDrive drive, std::vector<std::string> names) {
  for (const std::string& name : names) {
    PREDA_CO_CHECK(parse_file_name(name));
    const auto removed =
        co_await files_of(drive).remove(drive.directory + kJournalDirectory + "/" + name);
    if (!removed && removed.error().code != ErrorCode::NotFound) co_return removed.error();
  }
  co_return Response{};
}

}  // namespace predastore::journal
