// Tar and gzip input: no crash, no unsafe path, and a result that does not depend on the pieces.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "base/assert.h"
#include "s3/minio/tar_decoder.h"

namespace {

// The paths and data of all members, unless the archive is rejected.
std::optional<std::string> decode(std::string_view input, std::size_t piece_bytes) {
  using Kind = predastore::s3::TarEvent::Kind;
  predastore::s3::TarDecoder decoder;
  std::string members;
  std::uint64_t missing_bytes = 0;
  while (true) {
    const auto event = decoder.next();
    if (!event) return std::nullopt;
    if (event->kind == Kind::needs_piece) {
      decoder.add(predastore::Buffer::copy_of(input.substr(0, piece_bytes)));
      input.remove_prefix(std::min(piece_bytes, input.size()));
    } else if (event->kind == Kind::data) {
      PREDA_ASSERT(!event->data.empty() && event->data.size() <= missing_bytes);
      missing_bytes -= event->data.size();
      members += event->data.text();
    } else if (event->kind != Kind::progress) {
      PREDA_ASSERT(missing_bytes == 0 && !event->path.starts_with('/'));
      PREDA_ASSERT(('/' + event->path + '/').find("/../") == std::string::npos);
      if (event->kind == Kind::end) return members;
      missing_bytes = event->size_bytes;
      members += event->path;
    }
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input{reinterpret_cast<const char*>(data), size};
  PREDA_ASSERT(decode(input, size) == decode(input, 7));
  return 0;
}
