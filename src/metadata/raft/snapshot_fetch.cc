#include "raft/snapshot_fetch.h"

#include <algorithm>
#include <utility>

#include "telemetry/log.h"

namespace predastore::raft {
namespace {

constexpr Duration kPieceTimeout = 5s;
constexpr Duration kManifestTimeout = 15s;  // a checkpoint is made meanwhile
constexpr Duration kTryAgainAfter = 500ms;
constexpr int kTriesMax = 5;  // of one piece
constexpr std::uint32_t kPieceMinBytes = 4096;
constexpr std::uint64_t kSyncEvery = 16u << 20;
constexpr std::size_t kManifestMaxBytes = 32u << 20;
constexpr std::uint64_t kSpareMaxBytes = std::uint64_t{2} << 30;

bool is_passing(ErrorCode code) {
  return code == ErrorCode::Unavailable || code == ErrorCode::TimedOut ||
         code == ErrorCode::Cancelled || code == ErrorCode::Corruption;
}

}  // namespace

SnapshotFetch::SnapshotFetch(Environment env, const ReplicaOptions& options, std::string directory,
                             rpc::Client& client, OnBegin on_begin)
    : env_(env),
      group_(options.group),
      piece_bytes_max_(std::min(options.snapshot_piece_bytes, kSnapshotPieceMaxBytes)),
      piece_bytes_(piece_bytes_max_),
      bytes_per_second_(options.snapshot_bytes_per_second),
      directory_(std::move(directory)),
      client_(client),
      on_begin_(std::move(on_begin)),
      stop_(env.clock) {}

Task<Result<void>> SnapshotFetch::discard() {
  co_return co_await env_.files.remove_tree(directory_);
}

Task<void> SnapshotFetch::reject(NodeId from, std::uint64_t id) {
  (void)co_await discard();
  SnapshotRequest request;
  request.group = group_;
  request.id = kReportDamage;
  request.index_min = id;
  BufferChain body{Buffer::take(encode_snapshot_request(request))};
  const Instant deadline = env_.clock.now() + kPieceTimeout;
  (void)co_await client_.call(from, rpc::MessageType::snapshot, std::move(body), deadline);
}

Task<Result<FetchedSnapshot>> SnapshotFetch::run(NodeId from, std::uint64_t index_min) {
  shortage_.reset();
  PREDA_CO_TRY(const SnapshotManifest wanted, co_await manifest(from, index_min));
  on_begin_(wanted);
  PREDA_CO_CHECK(co_await prepare(wanted));
  PREDA_CO_CHECK(co_await check_space(&wanted));
  for (std::uint32_t i = 0; i < wanted.files.size(); ++i) {
    if (stop_.is_stopping()) co_return make_error(ErrorCode::Cancelled);
    PREDA_CO_TRY(const bool is_there, co_await has_file(wanted.files[i]));
    if (is_there) continue;
    PREDA_CO_CHECK(co_await fetch_file(from, &wanted, i));
  }
  PREDA_CO_CHECK(co_await env_.files.sync_directory(directory_ + "/files"));
  co_return FetchedSnapshot{wanted.snapshot, directory_ + "/files", wanted.id};
}

Task<Result<SnapshotManifest>> SnapshotFetch::manifest(NodeId from, std::uint64_t index_min) {
  SnapshotRequest request;
  request.group = group_;
  request.index_min = index_min;
  BufferChain body{Buffer::take(encode_snapshot_request(request))};
  PREDA_CO_TRY(const Buffer answer,
               co_await client_.call(from, rpc::MessageType::snapshot, std::move(body),
                                     env_.clock.now() + kManifestTimeout));
  PREDA_CO_TRY(SnapshotManifest manifest, decode_manifest(answer));
  if (manifest.snapshot.index < index_min)
    co_return make_error(ErrorCode::Unavailable, "the snapshot is older than the required index");
  co_return manifest;
}

Task<std::optional<NodeId>> SnapshotFetch::find_source(NodeId self) {
  const auto bytes = co_await read_file(env_.files, directory_ + "/manifest", kManifestMaxBytes);
  if (!bytes) co_return std::nullopt;
  const auto held = decode_manifest(*bytes);
  if (!held) co_return std::nullopt;
  const SnapshotRequest request{.group = group_, .id = held->id, .size_bytes = 1};
  for (const Member& member : held->snapshot.configuration.configuration.members) {
    if (member.node == self || stop_.is_stopping()) continue;
    BufferChain body{Buffer::take(encode_snapshot_request(request))};
    const auto piece = co_await client_.call(member.node, rpc::MessageType::snapshot,
                                             std::move(body), env_.clock.now() + kPieceTimeout);
    if (piece) co_return member.node;
  }
  co_return std::nullopt;
}

// Order of writes: the description is durable before the first file that it describes.
Task<Result<void>> SnapshotFetch::prepare(SnapshotManifest manifest) {
  const std::string path = directory_ + "/manifest";
  const auto bytes = co_await read_file(env_.files, path, kManifestMaxBytes);
  if (bytes) {
    const auto held = decode_manifest(*bytes);
    // A failed installation may have moved the files away.
    if (held && held->id == manifest.id)
      co_return co_await env_.files.create_directories(directory_ + "/files");
  }
  PREDA_CO_CHECK(co_await env_.files.remove_tree(directory_));
  PREDA_CO_CHECK(co_await env_.files.create_directories(directory_ + "/files"));
  Buffer text = Buffer::take(encode_manifest(manifest));
  co_return co_await write_file_durably(env_.files, path, std::move(text));
}

// A transfer that fills the file system would block the log, and so cost this replica's vote.
Task<Result<void>> SnapshotFetch::check_space(const SnapshotManifest* manifest) {
  std::uint64_t missing_bytes = 0;
  for (const SnapshotFile& file : manifest->files) {
    PREDA_CO_TRY(const bool is_there, co_await has_file(file));
    if (!is_there) missing_bytes += file.size_bytes;
  }
  const std::uint64_t needed_bytes = missing_bytes + std::min(missing_bytes / 8, kSpareMaxBytes);
  const auto space = co_await env_.files.space(directory_);
  if (!space || space->free_bytes >= needed_bytes) co_return Result<void>{};
  shortage_ = Shortage{manifest->snapshot, needed_bytes - space->free_bytes};
  co_return make_error(
      ErrorCode::NoSpace,
      directory_ + ": the snapshot needs " + std::to_string(needed_bytes) + " bytes of free space");
}

Task<Result<bool>> SnapshotFetch::has_file(SnapshotFile file) {
  const auto opened = co_await env_.files.open(directory_ + "/files/" + file.name, FileMode{});
  if (!opened) {
    if (opened.error().code == ErrorCode::NotFound) co_return false;
    co_return opened.error();
  }
  PREDA_CO_TRY(const std::uint64_t size_bytes, co_await (*opened)->size_bytes());
  co_return size_bytes == file.size_bytes;
}

// Order of writes: its bytes, synced; then its name. `manifest` is the caller's, which waits.
Task<Result<void>> SnapshotFetch::fetch_file(NodeId from, const SnapshotManifest* manifest,
                                             std::uint32_t index) {
  const SnapshotFile& wanted = manifest->files[index];
  const std::string part = directory_ + "/part";
  PREDA_CO_TRY(const auto file,
               co_await env_.files.open(part, FileMode{.write = true, .create = true}));
  PREDA_CO_CHECK(co_await file->truncate(0));
  SnapshotRequest request;
  request.group = group_;
  request.id = manifest->id;
  request.file = index;
  std::uint64_t unsynced_bytes = 0;
  while (request.offset_bytes < wanted.size_bytes) {
    if (stop_.is_stopping()) co_return make_error(ErrorCode::Cancelled);
    request.size_bytes = static_cast<std::uint32_t>(
        std::min<std::uint64_t>(piece_bytes_, wanted.size_bytes - request.offset_bytes));
    PREDA_CO_TRY(Buffer bytes, co_await fetch_piece(from, request));
    request.size_bytes = static_cast<std::uint32_t>(bytes.size());
    PREDA_CO_CHECK(co_await file->write(request.offset_bytes, std::move(bytes)));
    request.offset_bytes += request.size_bytes;
    unsynced_bytes += request.size_bytes;
    fetched_bytes_ += request.size_bytes;
    if (unsynced_bytes >= kSyncEvery) {
      PREDA_CO_CHECK(co_await file->sync());
      unsynced_bytes = 0;
    }
    PREDA_CO_CHECK(co_await keep_pace(request.size_bytes));
  }
  PREDA_CO_CHECK(co_await file->sync());
  PREDA_CO_CHECK(co_await env_.files.rename(part, directory_ + "/files/" + wanted.name));
  co_return co_await env_.files.sync_directory(directory_ + "/files");
}

// Each retry requests less, so a link is too slow only if it makes next to no progress.
Task<Result<Buffer>> SnapshotFetch::fetch_piece(NodeId from, SnapshotRequest request) {
  for (int tries = 1;; ++tries) {
    request.size_bytes = std::min(request.size_bytes, piece_bytes_);
    BufferChain body{Buffer::take(encode_snapshot_request(request))};
    const Instant started_at = env_.clock.now();
    auto answer = co_await client_.call(from, rpc::MessageType::snapshot, std::move(body),
                                        started_at + kPieceTimeout);
    Result<Buffer> piece = answer ? decode_piece(*answer) : Result<Buffer>{answer.error()};
    if (!piece) {
      piece_bytes_ = std::max(request.size_bytes / 4, kPieceMinBytes);
    } else if (piece->size() != request.size_bytes) {
      co_return make_error(ErrorCode::Corruption, "a snapshot file is truncated");
    } else if (env_.clock.now() - started_at < kPieceTimeout / 4) {
      piece_bytes_ = std::max(piece_bytes_, 2 * request.size_bytes);
    }
    piece_bytes_ = std::min(piece_bytes_, piece_bytes_max_);
    if (piece || tries >= kTriesMax || stop_.is_stopping() || !is_passing(piece.error().code))
      co_return piece;
    (void)co_await stop_.sleep_for(kTryAgainAfter);
  }
}

Task<Result<void>> SnapshotFetch::keep_pace(std::size_t size_bytes) {
  const auto taken = Duration(static_cast<Duration::rep>(static_cast<double>(size_bytes) * 1e9 /
                                                         static_cast<double>(bytes_per_second_)));
  next_at_ = std::max(next_at_, env_.clock.now() - 100ms) + taken;
  (void)co_await stop_.sleep_until(next_at_);
  if (stop_.is_stopping()) co_return make_error(ErrorCode::Cancelled);
  co_return Result<void>{};
}

}  // namespace predastore::raft
