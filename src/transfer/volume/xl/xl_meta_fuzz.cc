// No xl.meta may cause a read beyond its end, or yield a layout that the shard reader cannot use.
#include "volume/xl/xl_meta.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore::volume;
  const std::string_view file{reinterpret_cast<const char*>(data), size};
  const auto read = [file](Extent at) {
    PREDA_ASSERT(at.offset_bytes <= file.size() && at.size_bytes <= file.size() - at.offset_bytes);
    return std::string{file.substr(at.offset_bytes, at.size_bytes)};
  };
  // The second call gets mutations past the checksum.
  constexpr std::size_t kRecordsOffset = 13;
  for (const auto& records :
       {parse_xl_meta(read, size), parse_xl_records(file.substr(std::min(kRecordsOffset, size)))}) {
    if (!records) continue;
    for (const XlRecord& record : *records) {
      if (record.inline_shard) read(*record.inline_shard);
      if (record.version.is_delete_marker || !record.version.obstacle.empty()) continue;
      const Layout& layout = record.layout;
      PREDA_ASSERT(layout.data_shards > 0 && layout.block_bytes > 0 && record.shard < 256);
      PREDA_ASSERT(layout.directory.find_first_of("/.") == std::string::npos);
    }
  }
  return 0;
}
