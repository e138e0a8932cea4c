#include "meta/testing/meta_fixture.h"

namespace predastore::meta {
namespace {

class DefaultEncryption : public MetaTest {
 protected:
  Result<void> set_default(BucketEncryption encryption) {
    return run(service().set_bucket_encryption("b", std::move(encryption), soon()));
  }
  Result<UploadRecord> start_upload(EncryptionMode mode) {
    UploadRecord upload;
    upload.bucket = "b";
    upload.key = "k";
    if (mode != EncryptionMode::none) upload.encryption = {mode, "wrapped"};
    return run(service().create_upload(std::move(upload), soon()));
  }
  void expect_plaintext_is_rejected() {
    EXPECT_EQ(put("k").error().code, ErrorCode::Unavailable);
    EXPECT_EQ(start_upload(EncryptionMode::none).error().code, ErrorCode::Unavailable);
    EXPECT_TRUE(start_upload(EncryptionMode::sse_c));
  }
};

TEST_F(DefaultEncryption, of_a_bucket_rejects_plaintext_until_it_is_removed) {
  const BucketEncryption setting{EncryptionMode::sse_kms, "name", true, BlockedEncryption::none};
  ASSERT_TRUE(set_default(setting));
  EXPECT_EQ(context().bucket.encryption, setting);
  expect_plaintext_is_rejected();
  ASSERT_TRUE(set_default({.blocked = BlockedEncryption::sse_c}));
  EXPECT_TRUE(put("k"));
}

TEST_F(DefaultEncryption, of_the_cluster_rejects_plaintext_until_it_is_turned_off) {
  ASSERT_TRUE(run(service().set_default_encryption(true, soon())));
  EXPECT_TRUE(context().encrypts_by_default);
  expect_plaintext_is_rejected();
  ASSERT_TRUE(run(service().set_default_encryption(false, soon())));
  EXPECT_FALSE(context().encrypts_by_default);
  EXPECT_TRUE(put("k"));
}

TEST_F(DefaultEncryption, is_in_every_write_context_when_the_change_returns) {
  TestMetaOptions options;
  options.write_context_cache = 50ms;
  start(options);
  EXPECT_FALSE(context().encrypts_by_default);
  ASSERT_TRUE(run(service().set_default_encryption(true, soon())));
  EXPECT_TRUE(context().encrypts_by_default);
  ASSERT_TRUE(set_default({.mode = EncryptionMode::sse_s3}));
  EXPECT_EQ(context().bucket.encryption.mode, EncryptionMode::sse_s3);
}

TEST_F(DefaultEncryption, cannot_be_a_customer_key) {
  EXPECT_EQ(set_default({.mode = EncryptionMode::sse_c}).error().code, ErrorCode::InvalidArgument);
}

}  // namespace
}  // namespace predastore::meta
