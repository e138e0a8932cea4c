#include "cluster/health/shard_locator.h"

#include <algorithm>

#include "base/codec.h"
#include "rpc/respond.h"
#include "shard/drives/drive_set.h"

namespace predastore::cluster {
namespace {

constexpr std::uint32_t kLocatedShardsMax = 4096;

}  // namespace

Task<Result<ShardDrives>> ShardLocator::locate(NodeId node, std::vector<WrittenShard> shards,
                                               Instant deadline) {
  if (node == self_) co_return co_await locate_here(std::move(shards), deadline);
  BufferChain request{Buffer::take(encode_locate_request(shards))};
  PREDA_CO_TRY(const Buffer response, co_await client_.call(node, rpc::MessageType::locate_shards,
                                                            std::move(request), deadline));
  PREDA_CO_TRY(ShardDrives drives, decode_locate_response(response.bytes()));
  if (drives.size() != shards.size())
    co_return make_error(ErrorCode::Corruption, "incomplete shard locations");
  co_return drives;
}

Task<Result<ShardDrives>> ShardLocator::locate_here(std::vector<WrittenShard> shards,
                                                    Instant deadline) {
  const std::vector<shard::DriveInfo> drives = drives_.drives();
  ShardDrives places;
  for (const WrittenShard& each : shards) {
    const std::vector<DriveId> holders =
        co_await drives_.holders_of(each.key, each.write_id, deadline);
    const auto drive = std::ranges::find_first_of(drives, holders, {}, &shard::DriveInfo::id);
    places.push_back(drive == drives.end() ? std::string{} : drive->place);
  }
  co_return places;
}

Task<void> ShardLocator::answer(rpc::Call call) {
  auto shards = decode_locate_request(call.body().bytes());
  Result<ShardDrives> drives = make_error(ErrorCode::Corruption, "malformed locate request");
  if (shards) drives = co_await locate_here(*std::move(shards), call.deadline());
  co_await rpc::respond(call, drives, encode_locate_response);
}

std::string encode_locate_request(const std::vector<WrittenShard>& shards) {
  Encoder out;
  out.le(static_cast<std::uint32_t>(shards.size()));
  for (const auto& [key, write_id] : shards) {
    out.raw(key.object_id.span()).le(key.chunk_index.value()).le(key.role.value());
    out.le(write_id.value());
  }
  return std::move(out).take();
}

Result<std::vector<WrittenShard>> decode_locate_request(ByteSpan bytes) {
  Decoder in{bytes};
  const auto count = in.le<std::uint32_t>();
  std::vector<WrittenShard> shards(std::min(count, kLocatedShardsMax));
  for (auto& [key, write_id] : shards) {
    std::ranges::copy(in.raw(key.object_id.bytes.size()), key.object_id.bytes.begin());
    key.chunk_index = ChunkIndex{in.le<std::uint32_t>()};
    key.role = ShardRole{in.le<std::uint8_t>()};
    write_id = WriteId{in.le<std::uint64_t>()};
  }
  if (!in.ok() || count > kLocatedShardsMax)
    return make_error(ErrorCode::Corruption, "malformed locate request");
  return shards;
}

std::string encode_locate_response(const ShardDrives& drives) {
  Encoder out;
  out.le(static_cast<std::uint32_t>(drives.size()));
  for (const std::string& place : drives) out.string(place);
  return std::move(out).take();
}

Result<ShardDrives> decode_locate_response(ByteSpan bytes) {
  Decoder in{bytes};
  const auto count = in.le<std::uint32_t>();
  ShardDrives drives(std::min(count, kLocatedShardsMax));
  for (std::string& place : drives) place = in.string();
  if (!in.ok() || count > kLocatedShardsMax)
    return make_error(ErrorCode::Corruption, "malformed shard locations");
  return drives;
}

}  // namespace predastore::cluster
