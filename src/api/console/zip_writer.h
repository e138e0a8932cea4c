#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/buffer.h"
#include "base/codec.h"

namespace predastore::console {

// Generates the records around the files of a streamed, uncompressed ZIP archive, with ZIP64 where
// sizes require it (APPNOTE 6.3). The caller sends the returned bytes and the files' data in order.
class ZipWriter {
 public:
  // A name that ends with '/' is a directory.
  std::string begin_entry(std::string name, std::uint64_t size_bytes, std::int64_t modified_s);
  void add_data(ByteSpan bytes);
  std::string end_entry();  // after exactly `size_bytes` of data
  std::string finish() &&;

 private:
  struct Entry {
    std::string name{};
    std::uint64_t size_bytes = 0;
    std::int64_t modified_s = 0;
    std::uint64_t offset = 0;
    std::uint64_t added_bytes = 0;
    std::uint32_t crc = 0;
  };
  void add_to_directory();

  Entry entry_;
  std::uint64_t offset_ = 0;
  std::uint64_t entry_count_ = 0;
  Encoder directory_;
};

// A relative name that stays inside the extraction directory on Unix and Windows.
std::string safe_entry_name(std::string_view key);
// A safe file name for each of the distinct `keys`. A name that would collide with another file or
// with a directory gets ~N before its extension. A key that ends with '/' gets the file `_` in that
// directory.
std::vector<std::string> unique_entry_names(const std::vector<std::string_view>& keys);

}  // namespace predastore::console
