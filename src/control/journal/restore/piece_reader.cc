#include "journal/restore/piece_reader.h"

#include <fmt/format.h>

#include <utility>

#include "journal/format/fragment.h"
#include "journal/restore/restore_plan.h"

namespace predastore::journal {
namespace {

bool is_unreachable(const Error& error) {
  return error.code == ErrorCode::Unavailable || error.code == ErrorCode::TimedOut ||
         error.code == ErrorCode::Cancelled;
}

}  // namespace

Task<Result<Buffer>> PieceReader::read(Piece piece) {
  std::map<ShardRole, Buffer> fragments;
  Error error = make_error(ErrorCode::Corruption, describe_piece(piece.name) + " is damaged");
  for (const auto& location : piece.fragments) {
    if (fragments.size() == piece.name.rs.data_shards) break;
    const FragmentName name{piece.name, location.first};
    const Result<Buffer> fragment = co_await fetch_fragment(name, location.second);
    if (fragment) {
      fragments[name.role] = *fragment;
    } else if (const Error& cause = fragment.error(); is_unreachable(cause)) {
      error = make_error(ErrorCode::Unavailable,
                         fmt::format("failed to read {}: {}. Check that the other nodes are "
                                     "running, and repeat the command",
                                     describe_piece(piece.name), cause.detail));
    } else {
      damaged_files_[location.second].insert(file_name_of(name));
    }
  }
  if (fragments.size() < piece.name.rs.data_shards) co_return error;
  PREDA_CO_TRY(Buffer bytes, join_fragments(piece.name, fragments));
  if (piece.name.key_version == 0) co_return bytes;
  co_return co_await decrypt(piece.name, std::move(bytes));
}

Task<std::size_t> PieceReader::verify_all(const Catalog* catalog) {
  std::map<DriveAddress, std::size_t> skipped;
  for (const auto& entry : catalog->pieces()) {
    if (entry.first.kind == PieceKind::overrun) continue;
    for (const auto& location : entry.second.fragments) {
      const DriveAddress drive = location.second;
      if (skipped.contains(drive)) {
        ++skipped[drive];
        continue;
      }
      const FragmentName name{entry.first, location.first};
      const Result<Buffer> fragment = co_await fetch_fragment(name, drive);
      if (fragment || fragment.error().code == ErrorCode::NotFound) continue;
      if (is_unreachable(fragment.error()))
        ++skipped[drive];
      else
        damaged_files_[drive].insert(file_name_of(name));
    }
  }
  std::size_t skipped_count = 0;
  for (const auto& each : skipped) skipped_count += each.second;
  co_return skipped_count;
}

Task<Result<Buffer>> PieceReader::fetch_fragment(FragmentName name, DriveAddress drive) {
  const Request request{.drive = drive.drive, .name = file_name_of(name)};
  PREDA_CO_TRY(const Response response,
               co_await client_.call(drive.node, rpc::MessageType::fetch_fragment, request,
                                     clock_.now() + 1min));
  co_return verify_fragment(cluster_, name, response.file.flatten());
}

Task<Result<Buffer>> PieceReader::decrypt(PieceName name, Buffer piece) {
  PREDA_CO_TRY(const Envelope envelope, parse_envelope(name, piece));
  if (!keys_.contains(envelope.key)) {
    const Result<crypto::Secret> key = co_await unwrap_(envelope.key);
    if (!key)
      co_return make_error(
          ErrorCode::Unauthorized,
          fmt::format("{} is encrypted with master key default:{} ({} {}): {}",
                      describe_piece(name), name.key_version, envelope.key.provider,
                      envelope.key.reference, key.error().detail));
    keys_.emplace(envelope.key, *key);
  }
  co_return decrypt_piece(keys_.at(envelope.key), name, envelope);
}

}  // namespace predastore::journal
