#include "base/reason.h"
#include "meta/settings.h"
#include "meta/state/transaction.h"

namespace predastore::meta {

bool encrypts_by_default(State& state) {
  const auto stored = state.view().get(kTopology, keys::setting(settings::kEncryptsByDefault.name));
  return stored && !stored->empty();
}

Result<pb::Bucket> apply_set_bucket_encryption(Transaction& txn, pb::SetBucketEncryption& command) {
  PREDA_TRY(BucketRecord bucket, find_bucket(txn.state, command.bucket(), txn.incarnation));
  PREDA_CHECK(check_import_epoch(txn, bucket));
  auto encryption = from_message(command.encryption());
  if (!encryption) return make_error(ErrorCode::InvalidArgument, encryption.error().detail);
  bucket.encryption = *std::move(encryption);
  txn.state.put_bucket(bucket);
  return to_message(bucket);
}

// The gateway decided before it read the body, so a default may have been set since.
Result<void> check_default_encryption(Transaction& txn, const BucketRecord& bucket,
                                      const ObjectEncryption& encryption) {
  if (encryption.is_encrypted() || !txn.has_reached(feature::kEncryption)) return {};
  if (bucket.encryption.mode == EncryptionMode::none && !encrypts_by_default(txn.state)) return {};
  return make_error(Reason::encryption_required);
}

}  // namespace predastore::meta
