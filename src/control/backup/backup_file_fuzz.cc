#include <algorithm>
#include <span>

#include "backup/backup_file.h"

// Any bytes: refused, or a file to its end.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  ByteSpan rest = std::as_bytes(std::span{data, size});
  const auto take = [&rest](std::size_t size_bytes) {
    const ByteSpan taken = rest.first(std::min(size_bytes, rest.size()));
    rest = rest.subspan(taken.size());
    return taken;
  };
  backup::BackupDecoder decoder;
  if (!decoder.begin(take(backup::BackupDecoder::kFileHeadBytes))) return 0;
  while (!decoder.is_at_end()) {
    const auto size_bytes = decoder.begin_block(take(backup::BackupDecoder::kBlockHeadBytes));
    if (!size_bytes || !decoder.end_block(Buffer::copy_of(take(*size_bytes)))) return 0;
  }
  PREDA_ASSERT(decoder.head().has_value());
  return 0;
}
