#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/codec.h"
#include "base/text.h"
#include "digest/crc.h"
#include "digest/hash.h"
#include "env/environment.h"
#include "meta/testing/test_objects.h"
#include "object/object_store.h"

// Only for tests: objects whose bytes are in a map and whose records are in real metadata.
namespace predastore::s3::testing {

class MemoryObjects;

class MemoryReader final : public object::ObjectReader {
 public:
  MemoryReader(MemoryObjects& store, ObjectRecord record, std::string bytes, crypto::Secret key)
      : store_(store),
        record_(std::move(record)),
        bytes_(std::move(bytes)),
        missing_key_(std::move(key)) {}
  const ObjectRecord& record() const override { return record_; }
  Result<void> unlock(crypto::Secret data_key) override {
    if (data_key != missing_key_) return make_error(ErrorCode::Corruption, "wrong data key");
    missing_key_ = {};
    return object::open_checksums(data_key, record_);
  }
  Task<Result<void>> send(ByteRange range, object::BodySink& sink) override;

 private:
  MemoryObjects& store_;
  ObjectRecord record_;
  std::string bytes_;
  crypto::Secret missing_key_;  // bytes are kept in plaintext, but need the key of their upload
};

class MemoryObjects final : public object::ObjectStore {
 public:
  MemoryObjects(Environment env, meta::ObjectService& meta) : meta_(meta), env_(env) {}

  meta::ObjectService& metadata() override { return meta_; }

  Task<Result<ObjectRecord>> put(object::PutRequest request) override {
    PREDA_CO_TRY(meta::WriteContext context,
                 co_await meta_.write_context(request.bucket, deadline()));
    const crypto::Secret& key = request.encryption.data_key;
    PREDA_CO_TRY(ObjectPart part, co_await store(*request.body, 0, request.encryption.record, key));
    meta::PutObject command;
    command.record.encryption = request.encryption.record;
    command.record.etag = to_hex(as_bytes(part.etag_md5));
    command.record.size_bytes = part.size_bytes;
    command.record.incarnation = context.bucket.incarnation;
    command.record.headers = std::move(request.headers);
    command.record.user_metadata = std::move(request.user_metadata);
    command.record.checksum = part.checksum;
    command.record.lock = request.lock;
    command.layouts = ids_.layouts(part, context);
    command.record.parts.push_back(std::move(part));
    command.bucket = std::move(request.bucket);
    command.key = std::move(request.key);
    command.write_epoch = context.write_epoch;
    command.precondition = std::move(request.precondition);
    if (before_commit) co_await before_commit();
    if (request.approve) {
      PREDA_CO_CHECK(co_await request.approve(command.record));
    }
    PREDA_CO_TRY(ObjectRecord stored, co_await meta_.put_object(std::move(command), deadline()));
    PREDA_CO_CHECK(object::open_checksums(key, stored));
    co_return stored;
  }

  Task<Result<meta::PartRecord>> put_part(object::PutPartRequest request) override {
    PREDA_CO_TRY(
        meta::UploadRecord upload,
        co_await meta_.get_upload(request.bucket, request.key, request.upload_id, deadline()));
    PREDA_CO_TRY(meta::WriteContext context,
                 co_await meta_.write_context(request.bucket, deadline()));
    meta::PutPart command;
    PREDA_CO_TRY(command.part, co_await store(*request.body, request.part_number.value(),
                                              upload.encryption, request.data_key));
    command.bucket = std::move(request.bucket);
    command.key = std::move(request.key);
    command.upload_id = std::move(request.upload_id);
    command.incarnation = upload.incarnation;
    command.layouts = ids_.layouts(command.part, context);
    command.write_epoch = context.write_epoch;
    PREDA_CO_TRY(meta::PartRecord stored, co_await meta_.put_part(std::move(command), deadline()));
    PREDA_CO_CHECK(object::open_checksum(request.data_key, stored.part.checksum));
    co_return stored;
  }

  Task<Result<std::unique_ptr<object::ObjectReader>>> open(object::ObjectName name,
                                                           object::ReadScope /*scope*/) override {
    PREDA_CO_TRY(ObjectRecord record, co_await find(std::move(name), object::PartList::complete));
    std::string bytes;
    for (const ObjectPart& part : record.parts) bytes += bytes_.at(part.object_id);
    PREDA_ASSERT(bytes.size() == record.size_bytes);
    crypto::Secret key;
    if (record.encryption.is_encrypted()) key = data_keys_.at(record.parts.front().object_id);
    std::unique_ptr<object::ObjectReader> reader =
        std::make_unique<MemoryReader>(*this, std::move(record), std::move(bytes), std::move(key));
    co_return std::move(reader);
  }

  Task<Result<ObjectRecord>> find(object::ObjectName name, object::PartList /*parts*/) override {
    PREDA_CO_TRY(
        meta::ObjectAndLayouts found,
        co_await meta_.get_object(name.bucket, name.key, 0, 0, deadline(), name.version_id));
    if (after_lookup) co_await after_lookup();
    co_return std::move(found.record);
  }

  Task<Result<meta::UploadRecord>> get_upload(std::string bucket, std::string key,
                                              std::string upload_id, Instant until) override {
    if (stale_upload) co_return *stale_upload;
    co_return co_await meta_.get_upload(std::move(bucket), std::move(key), std::move(upload_id),
                                        until);
  }

  // Returned by get_upload(), as if that read had preceded a concurrent change.
  std::optional<meta::UploadRecord> stale_upload;
  // Runs between the body and the commit of put().
  std::function<Task<void>()> before_commit;
  // Runs before find() or open() returns the record that it has read.
  std::function<Task<void>()> after_lookup;
  // Reads end with Corruption before this byte; writes end with this error.
  std::uint64_t unreadable_from = ~std::uint64_t{0};
  std::optional<Error> refuse_writes;

 private:
  Instant deadline() const { return env_.clock.now() + 30s; }

  Task<Result<ObjectPart>> store(object::BodySource& body, std::uint16_t number,
                                 const ObjectEncryption& encryption, const crypto::Secret& key) {
    PREDA_CO_CHECK(object::check_data_key(encryption, key));
    if (refuse_writes) co_return *refuse_writes;
    std::string bytes;
    while (true) {
      PREDA_CO_TRY(Buffer piece, co_await body.read(64 * 1024));
      if (piece.empty()) break;
      bytes += piece.text();
    }
    ObjectPart part = ids_.part(bytes.size(), number);
    part.etag_md5 = object::etag_of_part(encryption, key, digest::md5(bytes));
    part.checksum = body.checksum();
    if (part.checksum.algorithm == ChecksumAlgorithm::none) {
      Encoder value;
      value.be(digest::crc64nvme(as_bytes(bytes)));
      part.checksum = {ChecksumAlgorithm::crc64nvme, ChecksumType::full_object,
                       std::move(value).take()};
    }
    if (encryption.is_encrypted()) {
      part.salt.assign(kEncryptionSaltBytes, 's');
      PREDA_CO_TRY(part.checksum, object::seal_checksum(encryption, key, part.checksum));
      data_keys_[part.object_id] = key;
    }
    bytes_[part.object_id] = std::move(bytes);
    co_return part;
  }

  meta::ObjectService& meta_;
  Environment env_;
  meta::TestObjects ids_{1 << 20};
  std::map<ObjectId, std::string> bytes_;
  std::map<ObjectId, crypto::Secret> data_keys_;
};

inline Task<Result<void>> MemoryReader::send(ByteRange range, object::BodySink& sink) {
  if (!missing_key_.empty())
    co_return make_error(ErrorCode::InvalidArgument, object::kDataKeyRequired);
  std::uint64_t at = range.first;
  while (at <= range.last) {
    if (at >= store_.unreadable_from) co_return make_error(ErrorCode::Corruption, "unreadable");
    const std::uint64_t end =
        std::min({range.last + 1, at + 10'000, std::max(at + 1, store_.unreadable_from)});
    Buffer piece = Buffer::copy_of(std::string_view(bytes_).substr(at, end - at));
    PREDA_CO_CHECK(co_await sink.write(std::move(piece)));
    at = end;
  }
  co_return Result<void>{};
}

}  // namespace predastore::s3::testing
