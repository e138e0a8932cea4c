#include <algorithm>
#include <map>
#include <utility>

#include "base/codec.h"
#include "base/reason.h"
#include "base/text.h"
#include "copy/source/part_layout.h"
#include "copy/versions/local_range.h"
#include "copy/versions/version_tasks.h"
#include "digest/hash.h"
#include "meta/client/requests.h"
#include "meta/state/records.h"
#include "model/limits.h"
#include "s3wire/checksums.h"

namespace predastore::copy {
namespace {

constexpr std::size_t kStagedLanesMax = 4;  // parts of one version that are copied concurrently
constexpr std::uint32_t kStagedPageParts = 1000;

// The next bytes of a longer body, which outlives this.
class PartOfBody final : public SourceBody {
 public:
  PartOfBody(SourceBody& whole, std::uint64_t size_bytes)
      : whole_(whole), remaining_bytes_(size_bytes) {}

  Task<Result<Buffer>> read(std::size_t max_bytes) override {
    if (remaining_bytes_ == 0) co_return Buffer{};
    const std::size_t wanted = std::min<std::uint64_t>(max_bytes, remaining_bytes_);
    PREDA_CO_TRY(Buffer piece, co_await whole_.read(wanted));
    remaining_bytes_ -= piece.size();
    co_return piece;
  }

 private:
  SourceBody& whole_;
  std::uint64_t remaining_bytes_;
};

class StagedCopy {
 public:
  StagedCopy(OrderScope& scope, const VersionTask& task, object::ObjectReader* reused = nullptr)
      : scope_(scope), context_(scope.context()), task_(task), reused_(reused) {}

  Task<Result<void>> run(bool is_streamed) {
    PREDA_CO_CHECK(co_await read_layout());
    PREDA_CO_CHECK(co_await open_upload());
    const Environment& env = scope_.local().env;
    TaskGroup lanes{env.executor, env.clock};
    if (is_streamed) lanes.spawn(stream_parts());
    for (std::size_t i = 0; !is_streamed && i < std::min(kStagedLanesMax, parts_.size()); ++i)
      lanes.spawn(run_lane());
    const Result<void> copied = co_await lanes.join();
    if (!copied && is_replaced_at_source(copied.error())) co_await discard();
    PREDA_CO_CHECK(copied);
    // Another worker may have written parts too, so verify what is stored.
    PREDA_CO_CHECK(co_await load_staged());
    auto record = verified_record();
    if (!record) {
      co_await discard();
      co_return record.error();
    }
    const Result<void> committed = co_await commit(*std::move(record));
    // Otherwise every further attempt would resume with the damaged part.
    if (reason_of(committed) == Reason::part_lost) co_await discard();
    co_return committed;
  }

 private:
  Task<void> discard() {
    (void)co_await scope_.local().meta.abort_upload(context_.bucket, task_.version.key,
                                                    upload_.upload_id, scope_.write_deadline());
  }

  Task<Result<void>> read_layout() {
    PREDA_CO_TRY(const SemaphoreHold slot, co_await scope_.admit(0));
    Source& source = scope_.source();
    const SourceVersion& version = task_.version;
    const std::uint32_t count = part_count_of(version.etag);
    if (count > 0) {
      PREDA_CO_TRY(
          parts_, from_source(co_await source.fetch_parts(context_.source_bucket, version, count)));
    }
    // Last, because it also proves that no other write has supplied the layout.
    PREDA_CO_TRY(details_, from_source(co_await source.describe(context_.source_bucket, version)));
    PREDA_CO_CHECK(co_await scope_.wait_while_held());
    has_own_parts_ = !parts_.empty() && std::ranges::all_of(parts_, [](const SourcePart& part) {
      return part.size_bytes <= kPutSizeMaxBytes;
    });
    if (!has_own_parts_) parts_ = divide_into_parts(version.size_bytes, count);
    const ObjectChecksum& checksum = details_.checksum;
    const bool is_reproducible =
        checksum.algorithm != ChecksumAlgorithm::none &&
        (checksum.type == ChecksumType::composite ? has_own_parts_
                                                  : info_of(checksum.algorithm).may_be_full_object);
    if (is_reproducible) wanted_ = {checksum.algorithm, checksum.type};
    co_return Result<void>{};
  }

  std::string upload_id() const {
    const SourceVersion& version = task_.version;
    Encoder seed;
    seed.string(version.key).string(version.version_id).string(version.etag);
    seed.be(static_cast<std::uint64_t>(version.last_modified_ms));
    seed.be(static_cast<std::uint64_t>(wanted_.algorithm));
    for (const SourcePart& part : parts_) seed.be(part.number.value()).be(part.size_bytes);
    return "import-" + to_hex(as_bytes(digest::sha256(seed.str())));
  }

  Task<Result<void>> open_upload() {
    upload_.bucket = context_.bucket;
    upload_.key = task_.version.key;
    upload_.upload_id = upload_id();
    upload_.headers = details_.headers;  // the storage class decides where the parts go
    PREDA_CO_TRY(object::NewEncryption encryption, co_await choose_encryption(scope_, details_));
    upload_.encryption = std::move(encryption.record);
    data_key_ = std::move(encryption.data_key);
    meta::pb::CreateUpload create;
    *create.mutable_upload() = meta::to_message(upload_);
    const auto created =
        co_await scope_.local().meta.submit(std::move(create), scope_.write_deadline());
    if (created) co_return Result<void>{};
    if (created.error().code != ErrorCode::AlreadyExists) co_return created.error();
    PREDA_CO_CHECK(co_await load_staged());
    PREDA_CO_TRY(data_key_, co_await unwrap_data_key(scope_, upload_.encryption));
    co_return Result<void>{};
  }

  Task<Result<void>> load_staged() {
    staged_.clear();
    for (bool has_more = true; has_more;) {
      const std::uint32_t after = staged_.empty() ? 0 : staged_.rbegin()->first.value();
      PREDA_CO_TRY(meta::ListPartsPage page, co_await scope_.local().meta.list_parts(
                                                 upload_.bucket, upload_.key, upload_.upload_id,
                                                 after, kStagedPageParts, scope_.deadline()));
      upload_.encryption = std::move(page.upload.encryption);
      for (const meta::PartRecord& each : page.parts) staged_[each.part.part_number] = each.part;
      has_more = page.is_truncated && !page.parts.empty();
    }
    co_return Result<void>{};
  }

  std::optional<std::string> expected_md5() const {
    return has_own_parts_ ? md5_to_verify(context_, task_.version, details_) : std::nullopt;
  }
  // SSE-KMS stores only keyed digests of the parts, so each part must pass through this worker.
  bool hashes_parts() const { return upload_.encryption.hides_digests() && expected_md5(); }

  Task<Result<void>> run_lane() {
    while (next_part_ < parts_.size()) {
      const SourcePart part = parts_[next_part_++];
      if (staged_.contains(part.number) && !hashes_parts()) continue;
      const Result<void> copied = co_await copy_part(part);
      if (copied) continue;
      next_part_ = parts_.size();
      co_return copied;
    }
    co_return Result<void>{};
  }

  Task<Result<void>> copy_part(SourcePart part) {
    PREDA_CO_TRY(const SemaphoreHold slot, co_await scope_.admit(part.size_bytes));
    std::unique_ptr<SourceBody> range;
    if (reused_ != nullptr) {
      range = std::make_unique<ReusedRange>(*reused_, part.first_byte, part.size_bytes);
    } else if (part.size_bytes > 0) {
      PREDA_CO_TRY(range, from_source(co_await scope_.source().open_range(context_.source_bucket,
                                                                          task_.version, part)));
    }
    co_return co_await store_part(part, std::move(range));
  }

  Task<Result<void>> stream_parts() {
    const SourcePart all{PartNumber{}, 0, task_.version.size_bytes};
    PREDA_CO_TRY(const SemaphoreHold slot, co_await scope_.admit(all.size_bytes));
    PREDA_CO_TRY(const auto whole, from_source(co_await scope_.source().open_range(
                                       context_.source_bucket, task_.version, all)));
    for (const SourcePart& part : parts_) {
      std::unique_ptr<SourceBody> range = std::make_unique<PartOfBody>(*whole, part.size_bytes);
      PREDA_CO_CHECK(co_await store_part(part, std::move(range)));
    }
    co_return Result<void>{};
  }

  Task<Result<void>> store_part(SourcePart part, std::unique_ptr<SourceBody> range) {
    CopiedBody body{scope_, std::move(range), part.size_bytes, wanted_.algorithm};
    digest::Md5 md5;
    if (hashes_parts()) body.feed_to(&md5);
    object::PutPartRequest put{upload_.bucket, upload_.key, upload_.upload_id, part.number, &body};
    put.data_key = data_key_;
    put.import_epoch = ImportEpoch{context_.import_epoch};
    PREDA_CO_CHECK(co_await scope_.local().objects.put_part(std::move(put)));
    if (hashes_parts()) part_md5s_[part.number] = md5.finish();
    co_return Result<void>{};
  }

  Result<ObjectRecord> verified_record() const {
    std::vector<ObjectPart> parts;
    digest::Md5 md5;
    for (const auto& [number, part] : staged_) {
      const auto hashed = part_md5s_.find(number);
      const std::string& part_md5 = hashed == part_md5s_.end() ? part.etag_md5 : hashed->second;
      if (hashes_parts() &&
          part.etag_md5 != object::etag_of_part(upload_.encryption, data_key_, part_md5))
        return make_error(ErrorCode::Unavailable, "another worker has replaced a staged part");
      md5.update(part_md5);
      PREDA_CHECK(object::open_checksum(data_key_, parts.emplace_back(part).checksum));
    }
    if (parts.size() != parts_.size())
      return make_error(ErrorCode::Unavailable, "the staged parts were deleted during the copy");
    if (const auto expected = expected_md5(); expected && md5.finish() != *expected)
      return etag_mismatch(context_);
    ObjectChecksum checksum = s3::combine_parts(wanted_, parts);
    PREDA_CHECK(verify_checksum(context_, details_.checksum, checksum));

    ObjectRecord record;
    record.incarnation = Incarnation{context_.incarnation};
    record.size_bytes = task_.version.size_bytes;
    record.headers = details_.headers;
    record.user_metadata = details_.user_metadata;
    record.lock = details_.lock;
    PREDA_TRY(record.checksum,
              object::seal_checksum(upload_.encryption, data_key_, std::move(checksum)));
    set_identity(task_, record);
    return record;
  }

  Task<Result<void>> commit(ObjectRecord record) {
    meta::PutObject command;
    command.bucket = upload_.bucket;
    command.key = upload_.key;
    command.precondition = repair_precondition(task_);
    command.record = std::move(record);
    PREDA_CO_CHECK(co_await scope_.local().meta.import_version(
        std::move(command), scope_.write_deadline(), upload_.upload_id));
    co_return Result<void>{};
  }

  OrderScope& scope_;
  const OrderContext& context_;
  const VersionTask& task_;
  object::ObjectReader* reused_;
  VersionDetails details_;
  std::vector<SourcePart> parts_;
  bool has_own_parts_ = false;
  s3::UploadChecksum wanted_;
  meta::UploadRecord upload_;
  crypto::Secret data_key_;
  std::map<PartNumber, ObjectPart> staged_;
  std::map<PartNumber, std::string> part_md5s_;  // if hashes_parts()
  std::size_t next_part_ = 0;
};

}  // namespace

Task<Result<void>> copy_in_parts(OrderScope& scope, const VersionTask& task,
                                 object::ObjectReader* reused) {
  StagedCopy copy{scope, task, reused};
  co_return co_await copy.run(false);
}

Task<Result<void>> stream_in_parts(OrderScope& scope, const VersionTask& task) {
  StagedCopy copy{scope, task};
  co_return co_await copy.run(true);
}

}  // namespace predastore::copy
