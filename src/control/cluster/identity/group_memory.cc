#include "cluster/identity/group_memory.h"

#include <algorithm>
#include <utility>

#include "base/codec.h"
#include "digest/crc.h"
#include "raft/identity.h"

namespace predastore::cluster {
namespace {

constexpr std::string_view kMagic = "PSG1";
constexpr std::size_t kSizeMaxBytes = 4 + 4 + 16 + 8 + 8 + 4 + 8 * kReplacedGroupsMax;

Error damaged(const char* what) {
  return make_error(ErrorCode::Corruption,
                    std::string("corrupt list of replaced Raft groups: ") + what);
}

void fail(Decoder& in) { (void)in.raw(in.remaining() + 1); }

// Ascending and none twice, as everybody writes them.
std::vector<std::uint64_t> decode_groups(Decoder& in) {
  const auto count = in.le<std::uint32_t>();
  std::vector<std::uint64_t> groups;
  if (!in.ok() || count > kReplacedGroupsMax || in.remaining() < std::size_t{count} * 8) {
    fail(in);
    return groups;
  }
  for (std::uint32_t i = 0; i < count; ++i) {
    const auto group = in.le<std::uint64_t>();
    if (group <= (groups.empty() ? 0 : groups.back())) fail(in);
    groups.push_back(group);
  }
  return groups;
}

void encode_groups(Encoder& out, const std::vector<std::uint64_t>& groups) {
  PREDA_ASSERT(groups.size() <= kReplacedGroupsMax);
  out.le(static_cast<std::uint32_t>(groups.size()));
  for (const std::uint64_t group : groups) out.le(group);
}

}  // namespace

std::string group_memory_file(const std::string& data_directory) {
  return data_directory + "/metadata_groups";
}

// magic | crc of what follows | cluster id, 16 bytes | group u64 | next u64 | count u32 | replaced
// groups, u64 each
std::string encode_group_memory(const GroupMemory& memory) {
  Encoder body;
  body.raw(memory.cluster.span()).le(memory.group).le(memory.next);
  encode_groups(body, memory.replaced);
  Encoder whole;
  whole.raw(as_bytes(kMagic)).le(digest::crc32(as_bytes(body.str()))).raw(as_bytes(body.str()));
  return std::move(whole).take();
}

Result<GroupMemory> decode_group_memory(ByteSpan bytes) {
  Decoder in(bytes);
  if (as_text(in.raw(4)) != kMagic) return damaged("invalid magic");
  const auto crc = in.le<std::uint32_t>();
  if (!in.ok() || crc != digest::crc32(bytes.subspan(8))) return damaged("checksum mismatch");
  GroupMemory memory;
  const ByteSpan cluster = in.raw(sizeof(ClusterId));
  if (!in.ok()) return damaged("invalid length");
  memory.cluster = ClusterId::from(cluster);
  memory.group = in.le<std::uint64_t>();
  memory.next = in.le<std::uint64_t>();
  memory.replaced = decode_groups(in);
  if (!in.finished()) return damaged("invalid length");
  return memory;
}

Task<Result<GroupMemory>> load_group_memory(FileSystem& files, std::string path,
                                            ClusterId cluster) {
  GroupMemory none;
  none.cluster = cluster;
  const auto bytes = co_await read_file(files, std::move(path), kSizeMaxBytes);
  if (!bytes) {
    if (bytes.error().code == ErrorCode::NotFound) co_return none;
    if (bytes.error().code == ErrorCode::InvalidArgument) co_return damaged("invalid length");
    co_return bytes.error();
  }
  PREDA_CO_TRY(GroupMemory memory, decode_group_memory(*bytes));
  if (memory.cluster != cluster) co_return none;
  co_return std::move(memory);
}

Task<Result<void>> store_group_memory(FileSystem& files, std::string path, GroupMemory memory) {
  Buffer bytes = Buffer::take(encode_group_memory(memory));
  co_return co_await write_file_durably(files, std::move(path), std::move(bytes));
}

void settle(GroupMemory& memory, std::uint64_t group_of_replica) {
  if (group_of_replica == 0) return;
  if (memory.next == group_of_replica && memory.group != 0 && memory.group != memory.next)
    (void)add_replaced(memory.replaced, memory.group);
  memory.next = 0;
  memory.group = group_of_replica;
}

bool add_replaced(std::vector<std::uint64_t>& replaced, std::uint64_t group) {
  const auto at = std::ranges::lower_bound(replaced, group);
  if (group == 0 || (at != replaced.end() && *at == group)) return false;
  if (replaced.size() == kReplacedGroupsMax) return false;
  replaced.insert(at, group);
  return true;
}

Task<Result<void>> note_recovery(FileSystem& files, std::string data_directory, ClusterId cluster,
                                 std::uint64_t group, std::uint64_t next) {
  const std::string path = group_memory_file(data_directory);
  auto memory = co_await load_group_memory(files, path, cluster);
  if (!memory && memory.error().code != ErrorCode::Corruption) co_return memory.error();
  GroupMemory changed;
  changed.cluster = cluster;
  if (memory) changed = *std::move(memory);
  settle(changed, group);
  if (changed.group == 0) changed.group = raft::first_group_of(cluster);
  changed.next = next;
  co_return co_await store_group_memory(files, path, std::move(changed));
}

Task<Result<void>> note_replaced(FileSystem& files, std::string data_directory, ClusterId cluster,
                                 std::vector<std::uint64_t> groups) {
  const std::string path = group_memory_file(data_directory);
  PREDA_CO_TRY(GroupMemory memory, co_await load_group_memory(files, path, cluster));
  for (const std::uint64_t group : groups) (void)add_replaced(memory.replaced, group);
  co_return co_await store_group_memory(files, path, std::move(memory));
}

}  // namespace predastore::cluster
