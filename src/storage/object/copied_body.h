#pragma once

#include <cstdint>
#include <string>

#include "object/object_store.h"

namespace predastore::object {

struct SourceDigests {
  std::string md5;              // 16 raw bytes
  std::uint64_t crc64nvme = 0;  // valid after the end of the body
};

// A body that may come from a stored part. The store can then keep that part's MD5 instead of
// computing it, and rejects the upload unless the written chunks have the source's CRC64.
class CopiedBody : public BodySource {
 public:
  // Null if the digests are unknown. Otherwise the size is announced.
  virtual const SourceDigests* source_digests() const = 0;
};

inline const SourceDigests* source_digests_of(const BodySource& body) {
  const auto* copied = dynamic_cast<const CopiedBody*>(&body);
  return copied == nullptr ? nullptr : copied->source_digests();
}

}  // namespace predastore::object
