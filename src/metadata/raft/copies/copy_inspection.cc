#include "raft/copies/copy_inspection.h"

#include <memory>
#include <utility>
#include <vector>

#include "digest/crc.h"
#include "env/file.h"
#include "raft/log/log_format.h"

namespace predastore::raft {
namespace {

Task<Result<void>> discard_change() { co_return Result<void>{}; }

class ReadOnlyFile final : public File {
 public:
  explicit ReadOnlyFile(std::shared_ptr<File> file) : file_(std::move(file)) {}

  Task<Result<Buffer>> read(std::uint64_t offset_bytes, std::size_t length_bytes) override {
    if (file_ == nullptr) co_return Buffer{};
    co_return co_await file_->read(offset_bytes, length_bytes);
  }
  Task<Result<std::uint64_t>> size_bytes() override {
    if (file_ == nullptr) co_return std::uint64_t{0};
    co_return co_await file_->size_bytes();
  }
  Task<Result<void>> write(std::uint64_t, BufferChain) override { return discard_change(); }
  Task<Result<void>> sync() override { return discard_change(); }
  Task<Result<void>> preallocate(std::uint64_t) override { return discard_change(); }
  Task<Result<void>> truncate(std::uint64_t) override { return discard_change(); }

 private:
  std::shared_ptr<File> file_;  // null: a file that would have been created
};

// A view of `files` that bypasses the page cache and discards every change. It lets the recovery
// code of the log and the vote run on a copy without modifying the copy. `files` outlives the view.
class ReadOnlyFiles final : public FileSystem {
 public:
  explicit ReadOnlyFiles(FileSystem& files) : files_(files) {}

  Task<Result<std::shared_ptr<File>>> open(std::string path, FileMode mode) override {
    const FileMode uncached{.past_cache = true};
    const auto file = co_await files_.open(std::move(path), uncached);
    if (!file && !(mode.create && file.error().code == ErrorCode::NotFound)) co_return file.error();
    std::shared_ptr<File> view = std::make_shared<ReadOnlyFile>(file ? *file : nullptr);
    co_return view;
  }
  Task<Result<std::vector<std::string>>> list(std::string directory) override {
    auto names = co_await files_.list(std::move(directory));
    if (!names && names.error().code == ErrorCode::NotFound) co_return std::vector<std::string>{};
    co_return std::move(names);
  }
  Task<Result<SpaceInfo>> space(std::string path) override { return files_.space(std::move(path)); }
  Task<Result<void>> rename(std::string, std::string) override { return discard_change(); }
  Task<Result<void>> remove(std::string) override { return discard_change(); }
  Task<Result<void>> remove_tree(std::string) override { return discard_change(); }
  Task<Result<void>> create_directories(std::string) override { return discard_change(); }
  Task<Result<void>> sync_directory(std::string) override { return discard_change(); }

 private:
  FileSystem& files_;
};

constexpr std::size_t kInspectPieceBytes = 1u << 20;

Task<Result<void>> load_copy(std::shared_ptr<InspectedCopy> copy, LogLocator locate_log) {
  copy->view = std::make_unique<ReadOnlyFiles>(copy->drive->files());
  FileSystem& view = *copy->view;
  PREDA_CO_TRY(const auto identity, co_await load_identity(view, copy->directory + kReplicaFile));
  PREDA_CO_TRY(copy->replica, co_await load_replica_digest(&view, copy->directory));
  copy->log_directory = identity ? locate_log("/meta", *identity) : "/meta/raft";
  const auto manifest = co_await load_checkpoint(&view, copy->directory);
  if (!manifest && manifest.error().code != ErrorCode::NotFound) co_return manifest.error();
  if (manifest) copy->checkpoint = *manifest;
  EntryLogOptions options;
  options.directory = copy->directory + copy->log_directory;
  PREDA_CO_TRY(const auto vote, co_await VoteFile::open(view, options.directory));
  copy->vote = vote->state();
  PREDA_CO_TRY(copy->log, co_await EntryLog::open(view, options));
  const TermLog& terms = copy->log->terms();
  if (terms.last_term() > copy->vote.term)
    co_return make_error(ErrorCode::Corruption,
                         options.directory + ": the vote is older than the log");
  if (manifest && terms.term_at(manifest->snapshot.index) != manifest->snapshot.term)
    co_return make_error(ErrorCode::Corruption,
                         options.directory + ": the log does not continue the stored state");
  co_return Result<void>{};
}

Task<Result<Buffer>> read_state_piece(std::shared_ptr<File> file, std::uint64_t offset_bytes) {
  co_return co_await file->read(offset_bytes, kInspectPieceBytes);
}

Task<Result<std::uint64_t>> checksum_state_file(std::shared_ptr<CopyDrive> drive, std::string path,
                                                std::uint64_t size_bytes, Throttle throttle) {
  const FileMode uncached{.past_cache = true};
  PREDA_CO_TRY(const auto file,
               co_await drive->in_time(drive->files().open(path, uncached), kDriveTimeout));
  std::uint64_t checksum = 0;
  std::uint64_t offset = 0;
  for (;;) {
    PREDA_CO_TRY(const Buffer piece,
                 co_await drive->in_time(read_state_piece(file, offset), kDriveTimeout));
    checksum = digest::crc64nvme(piece, checksum);
    offset += piece.size();
    if (piece.size() < kInspectPieceBytes) break;
    if (!throttle) continue;
    PREDA_CO_CHECK(co_await throttle(piece.size()));
  }
  if (offset != size_bytes) co_return make_error(ErrorCode::Corruption, path + ": wrong length");
  co_return checksum;
}

}  // namespace

Task<Result<std::uint64_t>> load_copy_id(FileSystem* files, std::string directory) {
  const auto bytes = co_await read_file(*files, directory + kCopyIdFile, kInspectPieceBytes);
  if (!bytes && bytes.error().code == ErrorCode::NotFound) co_return std::uint64_t{0};
  if (!bytes) co_return bytes.error();
  co_return decode_copy_id(*bytes);
}

Task<Result<std::uint64_t>> load_replica_digest(FileSystem* files, std::string directory) {
  const auto bytes = co_await read_file(*files, directory + kReplicaFile, kInspectPieceBytes);
  if (!bytes && bytes.error().code == ErrorCode::NotFound) co_return std::uint64_t{0};
  if (!bytes) co_return bytes.error();
  co_return digest::crc64nvme(*bytes);
}

Task<Result<void>> inspect_copy(std::shared_ptr<InspectedCopy> copy, LogLocator locate_log) {
  co_return co_await copy->drive->in_time(load_copy(copy, std::move(locate_log)), kLogScanTimeout);
}

Task<Result<bool>> verify_state(std::shared_ptr<CopyDrive> drive, std::string directory,
                                SnapshotManifest manifest, Throttle throttle) {
  std::string state = checkpoint_directory_in(directory, manifest);
  const auto stored = co_await drive->in_time(
      read_file(drive->files(), state + kChecksumsSuffix, kInspectPieceBytes), kDriveTimeout);
  if (!stored && stored.error().code != ErrorCode::NotFound) co_return stored.error();
  std::vector<std::uint64_t> expected;
  if (stored) {
    PREDA_CO_TRY(expected, decode_state_checksums(*stored));
    if (expected.size() != manifest.files.size())
      co_return make_error(ErrorCode::Corruption, state + ": checksums do not match the manifest");
  }
  // A crash during a failover can leave the files renamed while the manifest still exists.
  const auto moved =
      co_await drive->in_time(drive->files().list(directory + kReadyStateDirectory), kDriveTimeout);
  if (moved && !moved->empty()) state = directory + kReadyStateDirectory;
  for (std::size_t i = 0; i < manifest.files.size(); ++i) {
    const std::string path = state + "/" + manifest.files[i].name;
    PREDA_CO_TRY(const std::uint64_t checksum,
                 co_await checksum_state_file(drive, path, manifest.files[i].size_bytes, throttle));
    if (stored && checksum != expected[i])
      co_return make_error(ErrorCode::Corruption, path + ": checksum mismatch");
  }
  co_return stored.has_value();
}

Task<Result<CommitMark>> load_mark_at(EntryLog* log, std::uint64_t index) {
  PREDA_CO_TRY(const std::vector<Entry> entries, co_await log->read(index, index, 0));
  CommitMark mark;
  mark.index = index;
  mark.term = entries.front().term;
  mark.checksum = chain_of(0, entries.front());
  co_return mark;
}

Task<Result<bool>> log_contains(EntryLog* log, CommitMark mark) {
  const TermLog& terms = log->terms();
  if (mark.index > terms.last_index()) co_return false;
  if (mark.index <= terms.base_index()) co_return mark.term <= *terms.term_at(terms.base_index());
  PREDA_CO_TRY(const CommitMark own, co_await load_mark_at(log, mark.index));
  co_return own.checksum == mark.checksum;
}

}  // namespace predastore::raft
