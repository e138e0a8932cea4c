#include "model/object_id.h"

#include "base/codec.h"

namespace predastore {

ObjectId make_ordered_id(Incarnation bucket, std::uint64_t time_ms,
                         const std::array<std::byte, 18>& random) {
  Encoder id;
  id.be(bucket.value());
  id.be(static_cast<std::uint16_t>(time_ms >> 32)).be(static_cast<std::uint32_t>(time_ms));
  id.raw(random);
  return ObjectId::from(as_bytes(id.str()));
}

bool is_ordered_id(const ObjectId& id, Incarnation bucket) {
  return Decoder{id.span()}.be<std::uint64_t>() == bucket.value();
}

}  // namespace predastore
