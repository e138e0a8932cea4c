#include "journal/writer/checkpoint_draft.h"

#include <boost/describe/class.hpp>
#include <string>
#include <utility>

#include "base/assert.h"
#include "base/json/codec.h"
#include "base/text.h"
#include "digest/crc.h"
#include "journal/writer/checkpoint_lease.h"

namespace predastore::journal {

// The last piece that may have reached the drives.
struct DraftProgress {
  std::string piece{};  // as a file name
  std::uint32_t piece_crc32 = 0;
  // Its start in the backup.
  std::uint64_t family = 0;
  std::string key{};  // hexadecimal
  std::uint64_t record_count = 0;
  std::uint32_t crc32 = 0;
};
BOOST_DESCRIBE_STRUCT(DraftProgress, (), (piece, piece_crc32, family, key, record_count, crc32))

namespace {

constexpr const char* kDraftProgressFile = "/progress";
constexpr std::size_t kDraftProgressMaxBytes = 64U << 10;
// The source returns about 1 MiB at a time.
constexpr std::size_t kDraftPieceMinBytes = kPieceGoalBytes - (1U << 20);

}  // namespace

Task<Result<backup::BackupHead>> CheckpointDraft::begin(Instant deadline) {
  co_await discard();
  PREDA_CO_TRY(source_, co_await backups_.begin_resumable(deadline));
  co_return source_->head();
}

Task<Result<PieceName>> CheckpointDraft::load() {
  PREDA_ASSERT(source_ == nullptr);
  const std::string path = backups_.resumable_directory() + kDraftProgressFile;
  PREDA_CO_TRY(const Buffer text, co_await read_file(files_, path, kDraftProgressMaxBytes));
  DraftProgress progress;
  PREDA_CO_CHECK(decode_json(text.text(), progress));
  PREDA_CO_TRY(const FragmentName name, parse_file_name(progress.piece));
  Suspended found;
  found.position.family = progress.family;
  found.position.key = from_hex(progress.key).value_or("");
  found.position.totals = {progress.record_count, progress.crc32};
  found.piece_crc32 = progress.piece_crc32;
  loaded_ = std::move(found);
  co_return name.piece;
}

// Order of writes: the progress, then the piece. So only this piece can be written twice, and a
// restore may read either attempt. They must be equal, also if an upgrade changed the compression.
Task<Result<Buffer>> CheckpointDraft::read_piece(PieceName* name) {
  const std::optional<Suspended> repeated = std::exchange(loaded_, std::nullopt);
  if (repeated) {
    PREDA_CO_TRY(source_, co_await backups_.resume(repeated->position));
  }
  const backup::BackupSource::Position start = source_->position();
  BufferChain chain;
  while (!source_->is_finished() && chain.size() < kDraftPieceMinBytes) {
    PREDA_CO_TRY(Buffer more, co_await source_->read());
    chain.append(std::move(more));
  }
  name->kind = source_->is_finished() ? PieceKind::checkpoint_end : PieceKind::checkpoint;
  name->size_bytes = static_cast<std::uint32_t>(chain.size());
  Buffer bytes = chain.flatten();
  if (name->first < kResumablePiecesMin) co_return bytes;
  const std::uint32_t piece_crc32 = digest::crc32(bytes);
  if (repeated && (repeated->piece_crc32 != piece_crc32 || source_->head().index != name->last))
    co_return make_error(ErrorCode::Conflict, "its copy of the state has changed");
  const FragmentName fragment{*name, ShardRole{0}};
  const DraftProgress progress{
      file_name_of(fragment),    piece_crc32,       start.family, to_hex(as_bytes(start.key)),
      start.totals.record_count, start.totals.crc32};
  const std::string path = backups_.resumable_directory() + kDraftProgressFile;
  Buffer text = Buffer::take(encode_json(progress));
  PREDA_CO_CHECK(co_await write_file_durably(files_, path, std::move(text)));
  co_return bytes;
}

Task<void> CheckpointDraft::suspend() {
  if (source_ != nullptr) co_await source_->suspend();
  source_.reset();
  loaded_.reset();
}

Task<void> CheckpointDraft::discard() {
  co_await suspend();
  (void)co_await files_.remove_tree(backups_.resumable_directory());
}

}  // namespace predastore::journal
