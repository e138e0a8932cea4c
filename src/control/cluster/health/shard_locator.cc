#include "cluster/health/shard_locator.h"

#include <algorithm>

#include "model/wire.h"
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

constexpr auto kLocateRequestFields = [](auto& io, auto& shards) {
  io.list(shards, wire::Count32{kLocatedShardsMax},
          [&](auto& each) { io(each.key, each.write_id); });
};

std::string encode_locate_request(const std::vector<WrittenShard>& shards) {
  return wire::encode(kLocateRequestFields, shards);
}

Result<std::vector<WrittenShard>> decode_locate_request(ByteSpan bytes) {
  return wire::decode<std::vector<WrittenShard>>(kLocateRequestFields, bytes,
                                                 "malformed locate request");
}

constexpr auto kLocateResponseFields = [](auto& io, auto& drives) {
  io.list(drives, wire::Count32{kLocatedShardsMax}, io);
};

std::string encode_locate_response(const ShardDrives& drives) {
  return wire::encode(kLocateResponseFields, drives);
}

Result<ShardDrives> decode_locate_response(ByteSpan bytes) {
  return wire::decode<ShardDrives>(kLocateResponseFields, bytes, "malformed shard locations");
}

}  // namespace predastore::cluster
