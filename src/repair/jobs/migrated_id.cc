#include "repair/jobs/migrated_id.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/buffer.h"
#include "model/rs_scheme.h"

namespace predastore::repair {
namespace {

constexpr std::size_t kLineageBytes = 16;
constexpr std::string_view kMigratedTag = "MIGR";
constexpr std::size_t kSchemeOffset = kLineageBytes + kMigratedTag.size();

}  // namespace

ObjectId migrated_id(const ObjectId& previous, RsConfig rs, const ObjectId& random) {
  ObjectId id = random;
  std::copy_n(previous.bytes.begin(), kLineageBytes, id.bytes.begin());
  std::ranges::copy(as_bytes(kMigratedTag), id.bytes.begin() + kLineageBytes);
  id.bytes[kSchemeOffset] = std::byte{rs.data_shards};
  id.bytes[kSchemeOffset + 1] = std::byte{rs.parity_shards};
  return id;
}

std::optional<RsConfig> migrated_scheme(const ObjectId& id) {
  if (!as_text(id.span()).substr(kLineageBytes).starts_with(kMigratedTag)) return std::nullopt;
  const RsConfig rs{std::to_integer<std::uint8_t>(id.bytes[kSchemeOffset]),
                    std::to_integer<std::uint8_t>(id.bytes[kSchemeOffset + 1])};
  if (!is_offered(rs)) return std::nullopt;
  return rs;
}

ObjectId lineage_of(ObjectId id) {
  std::fill(id.bytes.begin() + kLineageBytes, id.bytes.end(), std::byte{0});
  return id;
}

}  // namespace predastore::repair
