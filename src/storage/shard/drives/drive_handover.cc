#include "shard/drives/drive_handover.h"

#include <fmt/format.h>

#include <utility>

namespace predastore::shard {

namespace {

constexpr std::size_t kIdentityMaxBytes = 1 << 20;

}  // namespace

Task<Result<void>> hand_drive_over(Environment env, std::string directory, DriveHandover handover) {
  const auto locked = co_await env.files.lock(directory);
  if (!locked && locked.error().code == ErrorCode::Conflict)
    co_return make_error(
        ErrorCode::InvalidArgument,
        fmt::format("drive {}: in use by a server; stop the server first", directory));
  const std::string path = directory + "/drive.id";
  PREDA_CO_TRY(const Buffer bytes, co_await read_file(env.files, path, kIdentityMaxBytes));
  PREDA_CO_TRY(DriveIdentity identity, decode_drive_identity(bytes.text()));
  const bool is_from = identity.node == handover.from || identity.node == handover.to;
  if (identity.cluster != handover.cluster || !is_from)
    co_return make_error(
        ErrorCode::InvalidArgument,
        fmt::format("drive {} belongs to node {:016x}; expected node {:016x} of this cluster",
                    directory, identity.node.value(), handover.from.value()));
  identity.node = handover.to;
  identity.place = std::move(handover.place);
  co_return co_await write_file_durably(env.files, path,
                                        Buffer::take(encode_drive_identity(identity)));
}

}  // namespace predastore::shard
