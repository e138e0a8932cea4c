#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "copy/versions/version_tasks.h"
#include "kms/object_keys.h"

namespace predastore::copy {
namespace {

constexpr std::size_t kEtagMd5Digits = 32;

// Empty, for the default key, if no master key could have this name.
std::string local_key_name(const std::string& key_id) {
  std::string name{s3::master_key_name(key_id)};
  return s3::check_kms_key_id(name) ? name : std::string{};
}

Error mismatch_of(const OrderContext& context, std::string_view what) {
  if (context.is_standby)
    return make_error(
        ErrorCode::Corruption,
        fmt::format(
            "the source's data does not match its {}. Upload the object again or delete it there",
            what));
  return make_error(ErrorCode::Corruption,
                    fmt::format("the source's data does not match its {}. Repair the object there, "
                                "or repeat `import start` with --no-etag-check to copy it as it is",
                                what));
}

// Compares the bytes of a local download with those of the source.
class ComparingSink final : public object::BodySink {
 public:
  ComparingSink(OrderScope& scope, SourceBody& body) : scope_(scope), body_(body) {}

  Task<Result<void>> write(Buffer bytes) override {
    for (std::string_view local = bytes.text(); !local.empty();) {
      PREDA_CO_TRY(const Buffer piece, co_await scope_.read(body_, local.size()));
      const std::string_view remote = piece.text();
      if (remote.empty() || !local.starts_with(remote)) {
        const auto equal_end = std::ranges::mismatch(remote, local).in1;
        first_difference_ = offset_ + static_cast<std::uint64_t>(equal_end - remote.begin());
        co_return make_error(ErrorCode::Corruption, "the bytes differ");
      }
      offset_ += remote.size();
      local.remove_prefix(remote.size());
    }
    co_return Result<void>{};
  }

  const std::optional<std::uint64_t>& first_difference() const { return first_difference_; }

 private:
  OrderScope& scope_;
  SourceBody& body_;
  std::uint64_t offset_ = 0;
  std::optional<std::uint64_t> first_difference_;
};

std::string take_tagging(std::map<std::string, std::string>& headers) {
  auto node = headers.extract(kTaggingHeader);
  return node ? std::move(node.mapped()) : std::string{};
}

}  // namespace

// The object store computes CRC64NVME itself.
CopiedBody::CopiedBody(OrderScope& scope, std::unique_ptr<SourceBody> body,
                       std::uint64_t size_bytes, ChecksumAlgorithm algorithm)
    : scope_(scope), body_(std::move(body)), size_bytes_(size_bytes) {
  if (algorithm != ChecksumAlgorithm::none && algorithm != ChecksumAlgorithm::crc64nvme)
    state_.emplace(algorithm);
}

Task<Result<Buffer>> CopiedBody::read(std::size_t max_bytes) {
  Buffer piece;
  if (body_ != nullptr) {
    PREDA_CO_TRY(piece, co_await scope_.read(*body_, max_bytes));
  }
  if (!piece.empty()) {
    if (state_) state_->update(piece);
    if (hash_ != nullptr) hash_->update(piece);
    co_return piece;
  }
  body_.reset();
  if (state_) checksum_ = {state_->algorithm(), ChecksumType::full_object, state_->finish()};
  state_.reset();
  co_return piece;
}

void set_identity(const VersionTask& task, ObjectRecord& record) {
  record.version_id = task.version.version_id;
  record.position = from_hex(task.position).value_or(std::string{});
  record.last_modified_ms = task.version.last_modified_ms;
  record.etag = task.version.etag;
  if (task.sync) record.appeared_ms = task.sync->last_ms;
}

meta::Precondition repair_precondition(const VersionTask& task) {
  meta::Precondition precondition;
  if (task.sync && task.sync->expected == Action::verify) precondition.if_match = task.version.etag;
  return precondition;
}

Task<Result<std::uint64_t>> read_local_data(OrderScope& scope, object::ObjectName name,
                                            object::BodySink& sink) {
  const object::ReadScope everything;
  PREDA_CO_TRY(const auto reader, co_await scope.local().objects.open(std::move(name), everything));
  const ObjectRecord& record = reader->record();
  if (record.size_bytes == 0) co_return record.size_bytes;
  if (record.encryption.is_encrypted()) {
    PREDA_CO_TRY(crypto::Secret key, co_await unwrap_data_key(scope, record.encryption));
    PREDA_CO_CHECK(reader->unlock(std::move(key)));
  }
  const ByteRange range{0, record.size_bytes - 1};
  PREDA_CO_CHECK(co_await reader->send(range, sink));
  co_return record.size_bytes;
}

Task<Result<object::NewEncryption>> choose_encryption(OrderScope& scope,
                                                      const VersionDetails& details) {
  const LocalStore& local = scope.local();
  std::string key_name;
  if (details.encryption == EncryptionMode::sse_kms) key_name = local_key_name(details.kms_key_id);
  for (;;) {
    s3::RequestedEncryption requested{details.encryption, key_name};
    auto chosen = co_await kms::default_encryption(local.meta, local.keys, scope.context().bucket,
                                                   scope.deadline(), std::move(requested));
    if (chosen) co_return chosen;
    if (chosen.error().code == ErrorCode::Unsupported)
      co_return make_error(ErrorCode::Unsupported,
                           "the version is encrypted at the source, and this cluster has no "
                           "master key. Run `predastore kms init`");
    if (chosen.error().code != ErrorCode::NotFound || key_name.empty()) co_return chosen;
    key_name.clear();
  }
}

Task<Result<crypto::Secret>> unwrap_data_key(OrderScope& scope,
                                             const ObjectEncryption& encryption) {
  if (!encryption.is_encrypted()) co_return crypto::Secret{};
  if (scope.local().keys == nullptr)
    co_return make_error(ErrorCode::Unavailable, "this node has no keys");
  kms::WrappedKey wrapped{encryption.bucket_key_id, encryption.wrapped_key};
  co_return co_await scope.local().keys->unwrap(std::move(wrapped), scope.deadline());
}

std::optional<std::string> md5_to_verify(const OrderContext& context, const SourceVersion& version,
                                         const VersionDetails& details) {
  const bool has_parts = part_count_of(version.etag) > 0;
  const bool is_md5 = details.encryption != EncryptionMode::sse_kms;
  const std::string digits = version.etag.substr(0, has_parts ? version.etag.rfind('-') : ~0UL);
  if (!context.checks_etags || !is_md5 || digits.size() != kEtagMd5Digits) return std::nullopt;
  return from_hex(digits);
}

Result<void> verify_checksum(const OrderContext& context, const ObjectChecksum& of_source,
                             const ObjectChecksum& computed) {
  if (!context.checks_etags || of_source.algorithm != computed.algorithm ||
      of_source.type != computed.type || of_source.value == computed.value)
    return {};
  return mismatch_of(context, fmt::format("{} checksum", info_of(of_source.algorithm).name));
}

Error etag_mismatch(const OrderContext& context) { return mismatch_of(context, "ETag"); }

Task<Result<std::optional<std::uint64_t>>> compare_bytes(OrderScope& scope, object::ObjectName name,
                                                         SourceBody& body) {
  ComparingSink sink{scope, body};
  const Result<std::uint64_t> sent = co_await read_local_data(scope, std::move(name), sink);
  if (sent && *sent == 0) co_return std::optional<std::uint64_t>{0};
  if (!sent && !sink.first_difference()) co_return sent.error();
  co_return sink.first_difference();
}

// Tags and locks change without a trace in the listing, so no earlier pass has followed them.
Task<Result<bool>> update_tags_and_lock(OrderScope& scope, object::ObjectName name,
                                        VersionDetails details) {
  meta::MetaService& meta = scope.local().meta;
  PREDA_CO_TRY(ObjectRecord local,
               co_await scope.local().objects.find(name, object::PartList::omitted));
  const std::string tagging = take_tagging(details.headers);
  const bool has_other_tags = take_tagging(local.headers) != tagging;
  const bool is_equal =
      local.headers == details.headers && local.user_metadata == details.user_metadata;
  // The tags may be those of another write. A standby has already compared the metadata.
  // A lock implies versioning, so no write can have replaced a version that has one.
  const bool is_replaceable = local.is_null_version() && local.lock == ObjectLock{};
  if (!is_equal && is_replaceable && !scope.context().is_standby) co_return false;
  if (has_other_tags) {
    PREDA_CO_CHECK(co_await meta.set_tagging(name.bucket, name.key, tagging, scope.write_deadline(),
                                             name.version_id));
  }
  if (local.lock != details.lock) {
    meta::ObjectLockChange change{
        name.bucket, name.key, name.version_id, details.lock.retention, details.lock.legal_hold,
        true};
    PREDA_CO_CHECK(co_await meta.set_object_lock(std::move(change), scope.write_deadline()));
  }
  co_return is_equal;
}

}  // namespace predastore::copy
