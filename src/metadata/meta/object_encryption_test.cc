#include <gtest/gtest.h>

#include "meta/testing/meta_fixture.h"

namespace predastore::meta {
namespace {

class MetaObjectEncryption : public MetaTest {
 protected:
  static ObjectEncryption customer_record() {
    return {.mode = EncryptionMode::sse_c, .wrapped_key = "wrapped", .customer_key_salt = "salt"};
  }
  // Stored as one package.
  PutObject encrypted(std::uint64_t plain_bytes) {
    PutObject command = packages_.put("b", "k", plain_bytes + kPackageTagBytes, context());
    command.record.size_bytes = command.record.parts[0].size_bytes = plain_bytes;
    command.record.parts[0].salt.assign(kEncryptionSaltBytes, 's');
    command.record.checksum = {ChecksumAlgorithm::crc32, ChecksumType::full_object, {}, "sealed"};
    command.record.encryption = customer_record();
    return command;
  }
  Result<ObjectRecord> submit(PutObject command) {
    return run(service().put_object(std::move(command), soon()));
  }
  Result<UploadRecord> create_upload(ObjectEncryption encryption) {
    UploadRecord upload;
    upload.bucket = "b";
    upload.key = "k";
    upload.encryption = std::move(encryption);
    return run(service().create_upload(std::move(upload), soon()));
  }

  TestObjects packages_{kPackageBytes};
};

TEST_F(MetaObjectEncryption, the_record_survives_tagging_and_a_rename) {
  const PutObject command = encrypted(100);
  ASSERT_TRUE(submit(command));
  ASSERT_TRUE(run(service().set_tagging("b", "k", "a=b", soon())));
  ASSERT_TRUE(run(service().rename_object({"b", "k", "new", {}, {}, {}}, soon())));
  const ObjectRecord found = get("new")->record;
  EXPECT_EQ(found.encryption, command.record.encryption);
  EXPECT_EQ(found.parts, command.record.parts);
  EXPECT_EQ(found.checksum, command.record.checksum);
}

TEST_F(MetaObjectEncryption, inconsistent_records_are_rejected) {
  PutObject without_tag = encrypted(100);
  without_tag.layouts[0].size_bytes = 100;
  EXPECT_EQ(code_of(submit(without_tag)), ErrorCode::InvalidArgument);
  PutObject without_record = encrypted(100);
  without_record.record.encryption = {};
  EXPECT_EQ(code_of(submit(without_record)), ErrorCode::InvalidArgument);
  PutObject without_key = encrypted(100);
  without_key.record.encryption.wrapped_key.clear();
  EXPECT_EQ(code_of(submit(without_key)), ErrorCode::InvalidArgument);
  PutObject split_packages = encrypted(100);
  split_packages.record.parts[0].chunk_size_bytes = 1000;
  EXPECT_FALSE(submit(split_packages));
}

TEST_F(MetaObjectEncryption, an_encrypted_upload_rejects_a_plaintext_part) {
  const UploadRecord upload = create_upload(customer_record()).value();
  EXPECT_EQ(code_of(run(service().put_part(packages_.put_part(upload, 1, 100, context()), soon()))),
            ErrorCode::InvalidArgument);
}

}  // namespace
}  // namespace predastore::meta
