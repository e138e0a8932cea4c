#include "model/object_id.h"

#include <string>

#include "base/codec.h"
#include "digest/hash.h"

namespace predastore {

ObjectId make_object_id(std::string_view bucket, std::string_view key,
                        const std::array<std::byte, 16>& salt) {
  std::string text{bucket};
  text.append("/").append(key);
  text.push_back('\0');
  text.append(as_text(salt));
  const std::string hash = digest::sha256(text);
  return ObjectId::from(as_bytes(hash));
}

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
