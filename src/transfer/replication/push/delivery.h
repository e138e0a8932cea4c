#pragma once

#include <string>

#include "replication/push/messages.h"
#include "replication/push/replica_writer.h"

namespace predastore::push {

inline constexpr const char* kUnconfirmedEncryption =
    "the destination does not confirm encryption. Enable it there, or add encryption=optional to "
    "the query of the target's URL";

// Stores one version with the features that its destination supports, and adds the others to the
// report's omissions. Replication and `target test` both use it. References outlive it.
class Delivery {
 public:
  Delivery(const RemoteKey& place, const DestinationArgument& destination, ItemReport& report)
      : place_(place), remote_(place.remote), destination_(destination), report_(report) {}

  // Whether the destination would encrypt the version. Sends none of its bytes.
  Task<Result<bool>> confirms_encryption(const ObjectRecord& record, const ReplicaOptions& options);
  // As ReplicaWriter::upload(). A storage class in `options` is never omitted.
  Task<Result<s3client::Response>> upload(Content& content, const ReplicaOptions& options,
                                          const RemoteObject& seen);
  // After upload(): finds the features that the destination has dropped without an error.
  Task<Result<void>> check_upload(const ObjectRecord& record, std::string version_id);
  Task<Result<void>> update_tags(const ObjectRecord& record, std::string version_id);

  void omit(meta::Omission omission) { report_.omissions |= bit_of(omission); }

 private:
  bool drop_rejected_headers(const ReplicaOptions& options);  // whether there were any
  Task<Result<Support>> probe_encryption(Fields headers);
  Task<Result<bool>> store_tags(const Fields& tags, const std::string& version_id);

  const RemoteKey& place_;
  const RemoteBucket& remote_;
  const DestinationArgument& destination_;
  ItemReport& report_;
  Fields headers_;  // of the upload
  Support encryption_ = Support::unknown;
};

}  // namespace predastore::push
