#include "raft/copies/copy_transfer.h"

#include <array>
#include <utility>
#include <vector>

namespace predastore::raft {
namespace {

constexpr std::size_t kTransferPieceBytes = 8U << 20;

// These keep the file open while a drive that has timed out completes the call.
Task<Result<Buffer>> read_for_transfer(std::shared_ptr<File> file, std::uint64_t offset_bytes) {
  co_return co_await file->read(offset_bytes, kTransferPieceBytes);
}
Task<Result<void>> write_for_transfer(std::shared_ptr<File> file, std::uint64_t offset_bytes,
                                      Buffer bytes) {
  if (!bytes.empty()) {
    PREDA_CO_CHECK(co_await file->write(offset_bytes, std::move(bytes)));
  }
  co_return co_await file->sync();
}

}  // namespace

Task<Result<void>> transfer_file(std::shared_ptr<InspectedCopy> source,
                                 std::shared_ptr<CopyDrive> drive, std::string directory,
                                 std::string name) {
  CopyDrive& from = *source->drive;
  const FileMode reading;
  const FileMode writing{.write = true, .create = true, .exclusive = true};
  const auto input =
      co_await from.in_time(from.files().open(source->directory + name, reading), kDriveTimeout);
  if (!input && input.error().code == ErrorCode::NotFound) co_return Result<void>{};
  if (!input) co_return input.error();
  PREDA_CO_TRY(
      const auto output,
      co_await drive->in_time(drive->files().open(directory + name, writing), kDriveTimeout));
  for (std::uint64_t offset = 0;; offset += kTransferPieceBytes) {
    PREDA_CO_TRY(const Buffer bytes,
                 co_await from.in_time(read_for_transfer(*input, offset), kDriveTimeout));
    PREDA_CO_CHECK(
        co_await drive->in_time(write_for_transfer(output, offset, bytes), kDriveTimeout));
    if (bytes.size() < kTransferPieceBytes) co_return Result<void>{};
  }
}

Task<Result<void>> transfer_copy(std::shared_ptr<InspectedCopy> source,
                                 std::shared_ptr<CopyDrive> drive, std::string directory) {
  const SnapshotManifest manifest = source->checkpoint.value_or(SnapshotManifest{});
  PREDA_ASSERT(manifest.id != 0);
  CopyDrive& from = *source->drive;
  FileSystem& files = drive->files();
  std::uint64_t state_bytes = 0;
  for (const SnapshotFile& file : manifest.files) state_bytes += file.size_bytes;
  PREDA_CO_TRY(const SpaceInfo space,
               co_await drive->in_time(files.space(drive->place()), kDriveTimeout));
  if (space.free_bytes < 2 * (state_bytes + source->log->size_bytes()))
    co_return make_error(ErrorCode::NoSpace, "not enough free space for the metadata");

  const std::string state = checkpoint_directory_in("", manifest);
  const std::array folders{state, source->log_directory};
  for (const std::string& folder : folders) {
    PREDA_CO_CHECK(
        co_await drive->in_time(files.create_directories(directory + folder), kDriveTimeout));
    PREDA_CO_TRY(
        const std::vector<std::string> names,
        co_await from.in_time(from.files().list(source->directory + folder), kDriveTimeout));
    const std::string prefix = folder + "/";
    for (const std::string& name : names) {
      PREDA_CO_CHECK(co_await transfer_file(source, drive, directory, prefix + name));
    }
    PREDA_CO_CHECK(
        co_await drive->in_time(files.sync_directory(directory + folder), kDriveTimeout));
  }
  PREDA_CO_CHECK(co_await transfer_file(source, drive, directory, state + kChecksumsSuffix));
  PREDA_CO_CHECK(co_await transfer_file(source, drive, directory, kCheckpointFile));
  PREDA_CO_CHECK(co_await transfer_file(source, drive, directory, kReplicaFile));
  PREDA_CO_CHECK(co_await drive->in_time(files.sync_directory(directory + "/meta"), kDriveTimeout));
  co_return co_await drive->in_time(files.sync_directory(directory), kDriveTimeout);
}

}  // namespace predastore::raft
