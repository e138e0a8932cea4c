#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "copy/orders/order_scope.h"
#include "digest/hash.h"
#include "model/checksum.h"

// The steps of the tasks of an import or a standby. References outlive the tasks. Errors of the
// source are marked (as_source_error); all others are this cluster's.
namespace predastore::copy {

using TaskFunction = Task<Result<TaskResult>> (*)(OrderScope& scope, const VersionTask& task);
using TaskSelector = TaskFunction (*)(const VersionTask& task);  // null: the task is unknown

// Runs the tasks that copy into this cluster. It retries local errors, and aborts the order if the
// cause would fail all tasks.
std::shared_ptr<TaskRunner> make_pull_runner(TaskSelector select);

// Nothing is visible before the whole version is stored and verified. A caller that was admitted
// can pass the open GET of a version that is not copied in parts.
Task<Result<TaskResult>> copy_version(OrderScope& scope, const VersionTask& task,
                                      OpenedVersion* opened = nullptr);
// Copies a version part by part into an upload, and then commits it. The upload's id derives from
// the version, so a later attempt on any node continues with the parts that are missing.
// `reused` supplies the data in place of the source.
Task<Result<void>> copy_in_parts(OrderScope& scope, const VersionTask& task,
                                 object::ObjectReader* reused = nullptr);
// The same with one GET for all parts, which outlasts a replacement of the version at the source.
Task<Result<void>> stream_in_parts(OrderScope& scope, const VersionTask& task);

bool is_copied_in_parts(const SourceVersion& version);
// Returns the offset of the first byte that differs. `body` must not be empty.
Task<Result<std::optional<std::uint64_t>>> compare_bytes(OrderScope& scope, object::ObjectName name,
                                                         SourceBody& body);
// Returns whether the other metadata is equal.
Task<Result<bool>> update_tags_and_lock(OrderScope& scope, object::ObjectName name,
                                        VersionDetails details);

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

}  // namespace predastore::copy
