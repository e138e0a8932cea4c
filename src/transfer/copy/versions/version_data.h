#pragma once

#include <memory>
#include <optional>
#include <string>

#include "copy/orders/order_scope.h"
#include "digest/hash.h"
#include "model/checksum.h"

// What the copies of plain and multipart versions have in common. References outlive the tasks.
namespace predastore::importer {

// The bytes of a version or of a part, on their way into the object store.
class CopiedBody final : public object::BodySource {
 public:
  // `body` may be null if the size is 0. Computes the checksum of `algorithm`.
  CopiedBody(OrderScope& scope, std::unique_ptr<SourceBody> body, std::uint64_t size_bytes,
             ChecksumAlgorithm algorithm);

  // Also feeds the bytes to `hash`, which outlives this.
  void feed_to(digest::Hash* hash) { hash_ = hash; }

  Task<Result<Buffer>> read(std::size_t max_bytes) override;
  std::optional<std::uint64_t> size_bytes() const override { return size_bytes_; }
  ObjectChecksum checksum() const override { return checksum_; }

 private:
  OrderScope& scope_;
  std::unique_ptr<SourceBody> body_;
  std::uint64_t size_bytes_;
  std::optional<ChecksumState> state_;
  ObjectChecksum checksum_;
  digest::Hash* hash_ = nullptr;
};

// Sets the id, position, time and ETag that the version has at the source.
void set_identity(const VersionTask& task, ObjectRecord& record);

// If-Match for the copy that replaces the unreadable data of a standby's version; otherwise empty.
meta::Precondition repair_precondition(const VersionTask& task);

// Reads all data of a local version, and returns its size.
Task<Result<std::uint64_t>> read_local_data(OrderScope& scope, object::ObjectName name,
                                            object::BodySink& sink);

// The version's encryption at the source, or else the default of the bucket or the cluster.
Task<Result<object::NewEncryption>> choose_encryption(OrderScope& scope,
                                                      const VersionDetails& details);
// Empty for plaintext.
Task<Result<crypto::Secret>> unwrap_data_key(OrderScope& scope, const ObjectEncryption& encryption);

// The 16 bytes of an ETag that should be the MD5 of the version or of its parts' MD5s.
std::optional<std::string> md5_to_verify(const OrderContext& context, const SourceVersion& version,
                                         const VersionDetails& details);
// `computed` is open, and has the algorithm of the source's checksum if the source has one.
Result<void> verify_checksum(const OrderContext& context, const ObjectChecksum& of_source,
                             const ObjectChecksum& computed);
Error etag_mismatch(const OrderContext& context);

}  // namespace predastore::importer
