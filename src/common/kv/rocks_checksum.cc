#include "kv/rocks_checksum.h"

#include <span>

#include "digest/crc.h"

namespace predastore::kv {

std::uint32_t extend_crc32c(std::uint32_t so_far, const char* data, std::size_t size_bytes) {
  return digest::crc32c(std::as_bytes(std::span{data, size_bytes}), so_far);
}

}  // namespace predastore::kv
