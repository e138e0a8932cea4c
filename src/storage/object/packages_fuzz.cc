#include <algorithm>
#include <string>
#include <vector>

#include "base/codec.h"
#include "object/data_key.h"
#include "object/packages.h"

namespace predastore::object {
namespace {

const crypto::Secret kFuzzKey{std::string(kDataKeyBytes, 'k')};

struct EncryptedParts {
  std::vector<ObjectPart> parts;
  std::string plaintext;
  std::string stored;

  void add(std::size_t size_bytes) {
    ObjectPart& part = parts.emplace_back();
    part.part_number = PartNumber{static_cast<std::uint16_t>(parts.size())};
    part.size_bytes = size_bytes;
    part.salt.assign(kEncryptionSaltBytes, 's');
    std::string bytes;
    while (bytes.size() < size_bytes) bytes += std::to_string(bytes.size()) + std::string(500, '.');
    bytes.resize(size_bytes);
    MutableBuffer out{part.stored_size_bytes()};
    auto encoder = PackageEncoder::make(kFuzzKey, part.part_number, part.salt).value();
    encoder.encrypt(as_bytes(bytes), true, out.bytes()).value();
    plaintext += bytes;
    stored += as_text(out.bytes());
  }
};

// Changes a byte, truncates, extends, or overwrites the front with later bytes.
void tamper(Decoder& in, std::string& stored) {
  const auto kind = in.le<std::uint8_t>() % 5;
  const std::size_t at = in.le<std::uint32_t>() % stored.size();
  if (kind == 1) stored[at] = static_cast<char>(in.le<std::uint8_t>());
  if (kind == 2) stored.resize(at);
  if (kind == 3) stored += stored.substr(at);
  if (kind == 4) stored.replace(0, stored.size() - at, stored.substr(at));
}

// Whatever the stored bytes are, the output is a prefix of the range, and all of it if they are
// intact.
void decode_tampered(Decoder& in) {
  EncryptedParts object;
  object.add(1 + in.le<std::uint32_t>() % (2 * kPackageBytes));
  object.add(in.le<std::uint8_t>());
  object.add(in.le<std::uint8_t>());
  const std::size_t first = in.le<std::uint32_t>() % object.parts[0].size_bytes;
  const std::string wanted = object.plaintext.substr(first);
  const std::string intact = object.stored.substr(package_begin(first));
  std::string stored = intact;
  tamper(in, stored);
  const bool is_intact = stored == intact;
  const std::size_t piece_bytes = 1000 + in.le<std::uint16_t>();
  PackageDecoder decoder{kFuzzKey, object.parts, first, wanted.size()};
  std::string output;
  bool has_failed = false;
  for (Buffer rest = Buffer::take(std::move(stored)); !rest.empty() && !has_failed;) {
    const std::vector<Buffer> pieces{rest.slice(0, std::min(piece_bytes, rest.size()))};
    rest = rest.slice(pieces[0].size());
    const auto plain = decoder.decrypt(pieces, MutableBuffer{decoder.output_bytes_max(pieces)});
    has_failed = !plain;
    if (plain) output += plain->text();
  }
  PREDA_ASSERT(wanted.starts_with(output));
  PREDA_ASSERT((!has_failed && decoder.is_complete()) == is_intact);
  PREDA_ASSERT(!is_intact || output == wanted);
}

// Arbitrary bytes are neither a wrapped key nor a sealed checksum.
void open_forged(ByteSpan bytes) {
  ObjectEncryption encryption;
  encryption.mode = EncryptionMode::sse_c;
  encryption.wrapped_key = as_text(bytes);
  PREDA_ASSERT(!unwrap_for_customer(encryption, kFuzzKey));
  ObjectChecksum checksum;
  checksum.sealed_value = as_text(bytes);
  PREDA_ASSERT(bytes.empty() || !open_checksum(kFuzzKey, checksum));
}

}  // namespace
}  // namespace predastore::object

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const predastore::ByteSpan bytes{reinterpret_cast<const std::byte*>(data), size};
  predastore::Decoder in{bytes};
  predastore::object::decode_tampered(in);
  predastore::object::open_forged(bytes);
  return 0;
}
