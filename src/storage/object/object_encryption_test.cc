#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "base/codec.h"
#include "base/text.h"
#include "digest/crc.h"
#include "digest/hash.h"
#include "meta/testing/test_meta.h"
#include "object/testing/test_store.h"

namespace predastore::object {
namespace {

using chunk::testing::bytes_of;
using testing::TestStore;
using testing::TextBody;
using testing::TextSink;

constexpr std::size_t kPlain = kPackagePlainBytes;

crypto::Secret key_of(char byte) { return crypto::Secret{std::string(kDataKeyBytes, byte)}; }

NewEncryption encryption_in(EncryptionMode mode) {
  NewEncryption made;
  made.record.mode = mode;
  made.record.wrapped_key = "opaque to the object store";
  made.data_key = key_of('k');
  return made;
}

PutRequest encrypted_put(BodySource& body, EncryptionMode mode = EncryptionMode::sse_c) {
  PutRequest request;
  request.bucket = "bucket";
  request.key = "key";
  request.body = &body;
  request.encryption = encryption_in(mode);
  return request;
}

// The object store over the real metadata, whose queries select layouts by plaintext offsets.
class ObjectEncryptionTest : public ::testing::Test {
 protected:
  ObjectEncryptionTest() {
    cluster_.run(meta_.open());
    BucketRecord bucket;
    bucket.name = "bucket";
    bucket.rs = {2, 1};
    EXPECT_TRUE(cluster_.run(meta_.service().create_bucket(bucket, soon())));
  }
  ~ObjectEncryptionTest() override {
    cluster_.run(store_.stop());
    cluster_.run(chunks_.stop());
  }
  static meta::TestMetaOptions meta_options() {
    meta::TestMetaOptions options;
    options.node_count = 5;
    options.limits.inline_max_bytes = 4096;
    options.limits.part_size_min_bytes = 1;
    return options;
  }
  static ObjectOptions store_options() {
    ObjectOptions options = TestStore::small();
    options.chunk_size_bytes = 150'000;  // splits a package unless it is rounded up
    options.layout_page_chunks = 1;
    return options;
  }
  Instant soon() { return cluster_.in(10min); }

  void set_scheme(RsConfig rs) {
    meta::BucketOptions options;
    options.bucket = "bucket";
    options.rs = rs;
    ASSERT_TRUE(cluster_.run(meta_.service().set_bucket_options(options, soon())));
  }
  TextBody body_of(const std::string& bytes) {
    TextBody body{bytes};
    if (cluster_.random().below(2) == 0) body.random = &cluster_.random();
    body.is_announced = cluster_.random().below(2) == 0;
    return body;
  }
  Result<ObjectRecord> put(const std::string& bytes, EncryptionMode mode = EncryptionMode::sse_c) {
    TextBody body = body_of(bytes);
    return cluster_.run(store_.put(encrypted_put(body, mode)));
  }
  meta::UploadRecord create_upload() {
    meta::UploadRecord upload;
    upload.bucket = "bucket";
    upload.key = "key";
    upload.encryption = encryption_in(EncryptionMode::sse_c).record;
    return cluster_.run(store_.create_upload(upload, soon())).value();
  }
  Result<meta::PartRecord> put_part(const meta::UploadRecord& upload, std::size_t number,
                                    const std::string& bytes, crypto::Secret key = key_of('k')) {
    TextBody body = body_of(bytes);
    const PartNumber part_number{static_cast<std::uint16_t>(number)};
    return cluster_.run(store_.put_part(
        {"bucket", "key", upload.upload_id, part_number, &body, {}, std::move(key)}));
  }
  void put_multipart(const std::vector<std::string>& parts) {
    const meta::UploadRecord upload = create_upload();
    meta::CompleteUpload complete{"bucket", "key", upload.upload_id, upload.incarnation, {},
                                  {},       {}};
    for (std::size_t i = 0; i < parts.size(); ++i) {
      const ObjectPart part = put_part(upload, 2 * i + 1, parts[i]).value().part;
      complete.parts.push_back({part.part_number, to_hex(as_bytes(part.etag_md5))});
    }
    ASSERT_TRUE(cluster_.run(store_.complete_upload(complete, soon())));
  }
  std::unique_ptr<ObjectReader> open(ReadScope scope = {}) {
    auto reader = cluster_.run(store_.open({"bucket", "key"}, scope)).value();
    EXPECT_TRUE(reader->unlock(key_of('k')));
    return reader;
  }
  std::string read(ObjectReader& reader, ByteRange range) {
    TextSink sink;
    const Result<void> sent = cluster_.run(reader.send(range, sink));
    return sent ? sink.text : sent.error().to_string();
  }

  // Mostly at or next to the boundary of a package, and thus of stripes and chunks.
  std::size_t draw_offset(std::size_t max) {
    Random& random = cluster_.random();
    if (random.below(4) == 0) return random.below(max + 1);
    const std::size_t near = random.below(max / kPlain + 1) * kPlain + random.below(3);
    return std::min(near - std::min<std::size_t>(near, 1), max);
  }
  // Ranges begin or end around `anchor`, which is where a part begins.
  void expect_ranges(const std::string& bytes, std::size_t anchor) {
    for (int i = 0; i < 4; ++i) {
      const std::size_t one = draw_offset(bytes.size() - 1);
      const std::size_t other = anchor + draw_offset(bytes.size() - 1 - anchor);
      const ByteRange range{std::min(one, other), std::max(one, other)};
      ASSERT_TRUE(read(*open(range), range) ==
                  bytes.substr(range.first, range.last - range.first + 1))
          << range.first << "-" << range.last << " of " << bytes.size();
    }
  }

  chunk::testing::TestCluster cluster_{5, 43};
  meta::TestMeta meta_{cluster_.env(), meta_options()};
  chunk::ChunkService chunks_{cluster_.env(), cluster_, chunk::ChunkOptions{}};
  ChunkedObjectStore store_{cluster_.env(), meta_.service(), chunks_, store_options()};
};

TEST_F(ObjectEncryptionTest, any_range_of_any_size_comes_back) {
  for (const RsConfig rs : {RsConfig{1, 1}, RsConfig{2, 1}, RsConfig{3, 2}}) {
    set_scheme(rs);
    std::vector<std::size_t> sizes{1, 4080, 4081, kPlain, 3 * kPlain, 3 * kPlain + 1};
    for (int i = 0; i < 6; ++i) sizes.push_back(1 + draw_offset(7 * kPlain));
    for (const std::size_t size : sizes) {
      const std::string bytes = bytes_of(size, size);
      ASSERT_EQ(put(bytes).value().size_bytes, size);
      ASSERT_TRUE(read(*open(), {0, size - 1}) == bytes) << size;
      expect_ranges(bytes, 0);
    }
  }
}

TEST_F(ObjectEncryptionTest, any_range_of_any_parts_comes_back) {
  for (std::uint64_t round = 0; round < 5; ++round) {
    std::vector<std::string> parts;
    std::string bytes;
    for (std::uint64_t i = 0; i < 4; ++i) {
      parts.push_back(bytes_of(1 + draw_offset(4 * kPlain), round * 4 + i));
      bytes += parts.back();
    }
    parts.emplace_back();
    put_multipart(parts);
    ASSERT_TRUE(read(*open(), {0, bytes.size() - 1}) == bytes);
    std::size_t begin = 0;
    for (std::size_t i = 0; i < 4; begin += parts[i++].size()) {
      const auto reader = open(PartNumber{static_cast<std::uint16_t>(2 * i + 1)});
      ASSERT_TRUE(read(*reader, {begin, begin + parts[i].size() - 1}) == parts[i]);
      expect_ranges(bytes, begin);
    }
  }
}

TEST_F(ObjectEncryptionTest, the_inline_limit_counts_stored_bytes) {
  EXPECT_TRUE(put(bytes_of(4080, 1))->parts[0].is_inline());
  EXPECT_FALSE(put(bytes_of(4081, 1))->parts[0].is_inline());
  EXPECT_EQ(put("")->parts[0].stored_size_bytes(), 0U);
}

TEST_F(ObjectEncryptionTest, a_range_fetches_only_its_packages) {
  ASSERT_TRUE(put(bytes_of(6 * kPlain, 1)));
  const auto reader = open();
  const std::uint64_t before = cluster_.fetch_count();
  EXPECT_EQ(read(*reader, {4 * kPlain, 5 * kPlain - 1}).size(), kPlain);
  EXPECT_EQ(cluster_.fetch_count() - before, 1U);
}

TEST_F(ObjectEncryptionTest, nothing_is_sent_without_the_key_or_with_another) {
  for (const std::size_t size : {100U, 200'000U}) {
    ASSERT_TRUE(put(bytes_of(size, 1), EncryptionMode::sse_s3));
    const auto reader = cluster_.run(store_.get("bucket", "key")).value();
    TextSink sink;
    EXPECT_EQ(cluster_.run(reader->send({0, size - 1}, sink)).error().detail, kDataKeyRequired);
    EXPECT_EQ(reader->unlock({}).error().detail, kDataKeyRequired);
    ASSERT_TRUE(reader->unlock(key_of('x')));
    EXPECT_EQ(cluster_.run(reader->send({0, size - 1}, sink)).error().code, ErrorCode::Corruption);
    EXPECT_EQ(sink.text, "");
  }
}

TEST_F(ObjectEncryptionTest, nothing_is_stored_without_the_key) {
  TextBody body{"secret"};
  PutRequest request = encrypted_put(body);
  request.encryption.data_key = {};
  EXPECT_EQ(cluster_.run(store_.put(std::move(request))).error().detail, kDataKeyRequired);
  EXPECT_EQ(put_part(create_upload(), 1, "secret", {}).error().detail, kDataKeyRequired);
}

TEST_F(ObjectEncryptionTest, only_sse_s3_stores_readable_digests_of_the_plaintext) {
  const std::string bytes = bytes_of(200'000, 1);
  const std::string crc = Encoder{}.be(digest::crc64nvme(as_bytes(bytes), 0)).str();
  for (const auto mode : {EncryptionMode::sse_s3, EncryptionMode::sse_kms, EncryptionMode::sse_c}) {
    const bool is_readable = mode == EncryptionMode::sse_s3;
    EXPECT_EQ(put(bytes, mode)->checksum.value, crc);
    const ObjectRecord stored = cluster_.run(store_.head("bucket", "key")).value();
    EXPECT_EQ(stored.etag == to_hex(as_bytes(digest::md5(bytes))), is_readable);
    EXPECT_EQ(stored.etag.size(), 32U);
    EXPECT_EQ(stored.checksum.value, is_readable ? crc : "");
    EXPECT_EQ(stored.parts[0].checksum, stored.checksum);
    EXPECT_EQ(open()->record().parts[0].checksum.value, crc);
  }
}

TEST_F(ObjectEncryptionTest, a_part_that_is_sent_twice_gets_another_salt) {
  const meta::UploadRecord upload = create_upload();
  const ObjectPart first = put_part(upload, 1, "same").value().part;
  const ObjectPart second = put_part(upload, 1, "same").value().part;
  EXPECT_NE(first.salt, second.salt);
  EXPECT_EQ(first.etag_md5, second.etag_md5);
}

TEST_F(ObjectEncryptionTest, a_download_does_not_follow_an_overwrite_with_the_same_md5) {
  const std::string bytes = bytes_of(7 * kPlain, 1);
  ASSERT_TRUE(put(bytes, EncryptionMode::sse_s3));
  const auto reader = open();
  ASSERT_TRUE(put(bytes, EncryptionMode::sse_s3));
  EXPECT_TRUE(read(*reader, {0, bytes.size() - 1}) == bytes);
}

TEST_F(ObjectEncryptionTest, downloads_that_share_a_fetch_all_get_the_plaintext) {
  const std::string bytes = bytes_of(2 * kPlain, 1);
  ASSERT_TRUE(put(bytes));
  const auto send = [](ObjectReader* reader, TextSink* sink) -> Task<void> {
    const ByteRange all{0, reader->record().size_bytes - 1};
    EXPECT_TRUE(co_await reader->send(all, *sink));
  };
  const auto one = open();
  const auto other = open();
  std::vector<TextSink> sinks(2);
  TaskGroup downloads{cluster_.env().executor, cluster_.clock()};
  downloads.spawn(send(one.get(), &sinks[0]));
  downloads.spawn(send(other.get(), &sinks[1]));
  (void)cluster_.run(downloads.join());
  EXPECT_GT(store_.shared_fetch_count(), 0U);
  EXPECT_TRUE(sinks[0].text == bytes && sinks[1].text == bytes);
}

// Replaces the stored bytes of "key" as an attacker with the drives would: with valid checksums.
void rewrite_stored(TestStore& test, const std::function<void(std::string&)>& change) {
  ObjectRecord encrypted = test.meta.objects.at("key");
  ObjectRecord& raw = test.meta.objects.at("key");
  raw.size_bytes = raw.parts[0].size_bytes = raw.parts[0].stored_size_bytes();
  raw.encryption = {};
  raw.checksum = raw.parts[0].checksum = {};
  raw.parts[0].salt.clear();
  std::string stored = test.get("key").value();
  change(stored);
  encrypted.parts[0].object_id = test.put("key", stored).value().parts[0].object_id;
  encrypted.size_bytes = encrypted.parts[0].size_bytes =
      stored.size() - (stored.size() + kPackageBytes - 1) / kPackageBytes * kPackageTagBytes;
  test.meta.objects.at("key") = encrypted;
}

// Returns how many bytes were sent before the download failed. They must be the original ones.
std::size_t sent_before_failure(std::size_t size, const std::function<void(std::string&)>& change) {
  TestStore test{3};
  test.meta.inline_max_bytes = 4096;
  const std::string bytes = bytes_of(size, 1);
  TextBody body{bytes};
  EXPECT_TRUE(test.cluster.run(test.store.put(encrypted_put(body))));
  rewrite_stored(test, change);
  const auto reader = test.open("key").value();
  EXPECT_TRUE(reader->unlock(key_of('k')));
  TextSink sink;
  const auto sent = test.cluster.run(reader->send({0, reader->record().size_bytes - 1}, sink));
  EXPECT_TRUE(!sent && sent.error().detail.starts_with("failed to authenticate"));
  EXPECT_TRUE(bytes.starts_with(sink.text));
  return sink.text.size();
}

TEST(ObjectTampering, no_byte_of_a_modified_package_is_sent) {
  EXPECT_EQ(sent_before_failure(100, [](std::string& stored) { stored[99] ^= 1; }), 0U);
  for (const std::size_t at : {std::size_t{0}, 3 * kPackageBytes - 1, 6 * kPackageBytes + 20}) {
    const auto flip = [at](std::string& stored) { stored[at] ^= 1; };
    EXPECT_LE(sent_before_failure(6 * kPlain + 5, flip), at / kPackageBytes * kPlain);
  }
}

TEST(ObjectTampering, reordered_packages_are_detected) {
  const auto swap = [](std::string& stored) {
    const std::string second = stored.substr(kPackageBytes, kPackageBytes);
    stored.erase(kPackageBytes, kPackageBytes).insert(2 * kPackageBytes, second);
  };
  EXPECT_LE(sent_before_failure(4 * kPlain, swap), kPlain);
}

TEST(ObjectTampering, truncation_is_detected_even_if_the_recorded_size_matches) {
  const auto cut = [](std::string& stored) { stored.resize(3 * kPackageBytes); };
  EXPECT_LE(sent_before_failure(4 * kPlain, cut), 2 * kPlain);
}

TEST(ObjectTampering, packages_of_another_upload_with_the_same_key_are_detected) {
  TestStore other{3, {2, 1}, TestStore::small(), 2};
  TextBody body{bytes_of(2 * kPlain, 1)};
  ASSERT_TRUE(other.cluster.run(other.store.put(encrypted_put(body))));
  std::string foreign;
  rewrite_stored(other, [&foreign](std::string& stored) { foreign = stored; });
  EXPECT_EQ(sent_before_failure(2 * kPlain, [&foreign](std::string& stored) { stored = foreign; }),
            0U);
}

TEST(CustomerKey, only_the_same_key_unwraps_the_data_key) {
  const NewEncryption made = encrypt_for_customer(key_of('c')).value();
  EXPECT_TRUE(unwrap_for_customer(made.record, key_of('c')).value() == made.data_key);
  EXPECT_EQ(unwrap_for_customer(made.record, key_of('d')).error().detail, kWrongCustomerKey);
  EXPECT_FALSE(encrypt_for_customer(key_of('c'))->data_key == made.data_key);
  EXPECT_EQ(encrypt_for_customer(crypto::Secret{"short"}).error().code, ErrorCode::InvalidArgument);
}

}  // namespace
}  // namespace predastore::object
