#include "repair/jobs/migrated_id.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/buffer.h"
#include "model/object_id.h"
#include "model/rs_scheme.h"

namespace predastore::repair {
namespace {

struct IdFormat {
  std::size_t lineage_bytes;
  std::string_view tag;
  std::size_t scheme_offset() const { return lineage_bytes + tag.size(); }
};
constexpr IdFormat kFromHashed{16, "MIGR"};
constexpr IdFormat kFromOrdered{20, "MIG2"};

std::optional<IdFormat> id_format(const ObjectId& id) {
  for (const IdFormat& format : {kFromOrdered, kFromHashed}) {
    if (as_text(id.span()).substr(format.lineage_bytes).starts_with(format.tag)) return format;
  }
  return std::nullopt;
}

}  // namespace

ObjectId migrated_id(const ObjectId& previous, const BucketRecord& bucket, const ObjectId& random) {
  const IdFormat format = is_ordered_id(previous, bucket.incarnation) ? kFromOrdered : kFromHashed;
  ObjectId id = random;
  std::copy_n(previous.bytes.begin(), format.lineage_bytes, id.bytes.begin());
  std::ranges::copy(as_bytes(format.tag), id.bytes.begin() + format.lineage_bytes);
  id.bytes[format.scheme_offset()] = std::byte{bucket.rs.data_shards};
  id.bytes[format.scheme_offset() + 1] = std::byte{bucket.rs.parity_shards};
  return id;
}

std::optional<RsConfig> migrated_scheme(const ObjectId& id) {
  const auto format = id_format(id);
  if (!format) return std::nullopt;
  const RsConfig rs{std::to_integer<std::uint8_t>(id.bytes[format->scheme_offset()]),
                    std::to_integer<std::uint8_t>(id.bytes[format->scheme_offset() + 1])};
  if (!is_offered(rs)) return std::nullopt;
  return rs;
}

bool is_relative(const ObjectId& id, const ObjectId& migrated) {
  const auto format = id_format(migrated);
  if (!format || !migrated_scheme(migrated)) return false;
  return std::ranges::equal(id.span().first(format->lineage_bytes),
                            migrated.span().first(format->lineage_bytes));
}

ObjectId lineage_of(ObjectId id) {
  std::fill(id.bytes.begin() + kFromHashed.lineage_bytes, id.bytes.end(), std::byte{0});
  return id;
}

}  // namespace predastore::repair
