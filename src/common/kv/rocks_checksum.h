// The RocksDB of Debian and of conda-forge computes CRC32C with tables. The linker's --wrap gives a
// statically linked RocksDB this function in place of rocksdb::crc32c::Extend.
#pragma once

#include <cstddef>
#include <cstdint>

namespace predastore::kv {

std::uint32_t extend_crc32c(std::uint32_t so_far, const char* data, std::size_t size_bytes) __asm__(
    "__wrap__ZN7rocksdb6crc32c6ExtendEjPKcm");

}  // namespace predastore::kv
