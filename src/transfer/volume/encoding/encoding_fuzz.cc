// No input may crash a decoder, or make it return more than its bound or the recorded size.
#include <numeric>

#include "volume/encoding/ciphers.h"
#include "volume/encoding/decoding.h"
#include "volume/encoding/s2.h"
#include "volume/xl/xl_meta.h"

namespace predastore::volume {
namespace {

// The input, repeated to any length.
struct RepeatedContent final : Content {
  explicit RepeatedContent(std::string_view text) : bytes(Buffer::copy_of(text)) {}
  Result<void> check() const override { return {}; }
  Result<Buffer> read(std::uint64_t offset) const override {
    if (offset > kS2BlockMaxBytes) return make_error(ErrorCode::Io);
    return bytes.slice(offset % bytes.size());
  }
  Buffer bytes;
};

void fuzz_versions(std::string_view file, const crypto::Secret& key) {
  constexpr std::size_t kRecordsOffset = 13;
  auto records = parse_xl_records(file.substr(std::min(kRecordsOffset, file.size())));
  if (!records) return;
  for (XlRecord& record : *records) {
    if (record.version.is_delete_marker || !record.version.obstacle.empty()) continue;
    record.version.content = std::make_shared<RepeatedContent>(file);
    const Version version = decode_version(record.version, "app", "s3-mp.txt", key);
    PREDA_ASSERT((version.content != nullptr) == version.obstacle.empty());
    if (version.stored == nullptr) continue;
    if (const auto block = version.content->read(0))
      PREDA_ASSERT(!block->empty() && block->size() <= version.size_bytes);
  }
}

void fuzz_decoders(std::string_view input) {
  std::string key_bytes(32, '\0');
  std::iota(key_bytes.begin(), key_bytes.end(), '\0');
  const crypto::Secret key{key_bytes};  // of the corpus
  if (const auto block = decompress_s2_block(input))
    PREDA_ASSERT(block->size() <= kS2BlockMaxBytes);
  constexpr std::uint64_t kStreamBytes = 5000;
  S2Stream stream{ByteWindow{Buffer::copy_of(input)}, kStreamBytes};
  for (const std::uint64_t offset : {100U, 4999U, 0U}) {
    if (const auto block = stream.read(offset))
      PREDA_ASSERT(!block->empty() && offset + block->size() <= kStreamBytes);
  }
  if (const auto plain = decrypt_dare(key, input)) PREDA_ASSERT(*plain == "plaintext");
  if (const auto plain = decrypt_system_file(key, "config/iam/users/app/identity.json", input))
    PREDA_ASSERT(plain->size() < input.size() && plain->ends_with('}'));
  PREDA_ASSERT(!unwrap_with_static_key(key, input, {{"", std::string{input}}}));
  fuzz_versions(input, key);
}

}  // namespace
}  // namespace predastore::volume

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  predastore::volume::fuzz_decoders({reinterpret_cast<const char*>(data), size});
  return 0;
}
