#include <gtest/gtest.h>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <fstream>
#include <sstream>

#include "base/text.h"
#include "crypto/key_wrap.h"
#include "digest/hash.h"
#include "object/data_key.h"
#include "object/packages.h"

namespace predastore::object {
namespace {

std::string vector_file(const std::string& name) {
  const std::ifstream file{PREDASTORE_SOURCE_DIR "/tests/golden/encryption_v1/" + name,
                           std::ios::binary};
  EXPECT_TRUE(file.is_open()) << name;
  std::ostringstream bytes;
  bytes << file.rdbuf();
  return bytes.str();
}

std::string hex_field(const boost::json::value& owner, const char* name) {
  return from_hex(owner.at(name).as_string().c_str()).value();
}

Result<crypto::Secret> unwrap_vector(const boost::json::value& object,
                                     ObjectEncryption encryption) {
  const std::string wrapped = hex_field(object, "wrapped_key");
  if (encryption.mode != EncryptionMode::sse_c)
    return crypto::unwrap_key(crypto::Secret{hex_field(object, "bucket_key")}, wrapped);
  encryption.wrapped_key = wrapped;
  encryption.customer_key_salt = hex_field(object, "customer_key_salt");
  return unwrap_for_customer(encryption, crypto::Secret{hex_field(object, "customer_key")});
}

void check_vector_part(const ObjectEncryption& encryption, const crypto::Secret& data_key,
                       const boost::json::value& vector) {
  ObjectPart part;
  part.part_number = PartNumber{vector.at("part_number").to_number<std::uint16_t>()};
  part.size_bytes = vector.at("size_bytes").to_number<std::uint64_t>();
  part.salt = hex_field(vector, "salt");
  std::string plaintext;
  for (std::uint64_t i = 0; i < part.size_bytes; ++i)
    plaintext += static_cast<char>((i + part.part_number.value()) % 251);
  const std::vector<Buffer> stored{
      Buffer::take(vector_file(vector.at("file").as_string().c_str()))};

  MutableBuffer written{part.stored_size_bytes()};
  auto encoder = PackageEncoder::make(data_key, part.part_number, part.salt).value();
  ASSERT_TRUE(encoder.encrypt(as_bytes(plaintext), true, written.bytes()));
  EXPECT_TRUE(as_text(written.bytes()) == stored[0].text());

  PackageDecoder decoder{data_key, {&part, 1}, 0, part.size_bytes};
  const auto read = decoder.decrypt(stored, MutableBuffer{decoder.output_bytes_max(stored)});
  ASSERT_TRUE(read) << read.error().to_string();
  EXPECT_TRUE(read->text() == plaintext);

  EXPECT_EQ(etag_of_part(encryption, data_key, digest::md5(plaintext)),
            hex_field(vector, "etag_md5"));
  ObjectChecksum checksum{ChecksumAlgorithm::sha256, ChecksumType::full_object,
                          hex_field(vector, "value"), hex_field(vector, "sealed_value")};
  ASSERT_TRUE(open_checksum(data_key, checksum));
  EXPECT_EQ(checksum.value, digest::sha256(plaintext));
}

TEST(EncryptionVectors, the_server_writes_and_reads_the_fixed_vectors) {
  const boost::json::value objects = boost::json::parse(vector_file("vectors.json"));
  ASSERT_EQ(objects.as_array().size(), 4U);
  for (const boost::json::value& object : objects.as_array()) {
    SCOPED_TRACE(object.at("name").as_string().c_str());
    ObjectEncryption encryption;
    encryption.mode = static_cast<EncryptionMode>(object.at("mode").to_number<std::uint8_t>());
    const auto data_key = unwrap_vector(object, encryption);
    ASSERT_TRUE(data_key) << data_key.error().to_string();
    for (const boost::json::value& part : object.at("parts").as_array())
      check_vector_part(encryption, *data_key, part);
  }
}

}  // namespace
}  // namespace predastore::object
