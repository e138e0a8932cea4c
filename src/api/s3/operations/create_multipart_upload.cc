#include "s3/encryption/data_keys.h"
#include "s3/lifecycle/expiry_headers.h"
#include "s3/operations/operations.h"
#include "s3wire/checksums.h"
#include "s3wire/encryption/headers.h"
#include "s3wire/object_headers.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {

Task<S3Result<Reply>> create_multipart_upload(Call& call) {
  PREDA_CO_CHECK(refuse_unbuilt(call.headers()));
  PREDA_CO_TRY(ObjectHeaders headers, new_object_headers(call));
  PREDA_CO_CHECK(co_await check_replica_label(call, headers));
  PREDA_CO_TRY(UploadChecksum checksum, upload_checksum(call.headers()));
  PREDA_CO_TRY(BucketRecord bucket, co_await find_bucket(call));

  meta::UploadRecord upload;
  upload.bucket = call.bucket();
  upload.key = call.key();
  upload.incarnation = bucket.incarnation;
  upload.headers = std::move(headers.headers);
  call.permit.set_ownership(upload.headers);
  upload.user_metadata = std::move(headers.user_metadata);
  PREDA_CO_TRY(upload.lock, co_await lock_of_new_object(call));
  upload.checksum_algorithm = checksum.algorithm;
  upload.checksum_type = checksum.type;
  PREDA_CO_TRY(const object::NewEncryption encryption, co_await new_encryption(call));
  upload.encryption = encryption.record;
  // The upload must not start in another bucket than the one whose key wrapped its data key.
  if (encryption.incarnation != Incarnation{}) upload.incarnation = encryption.incarnation;
  PREDA_CO_TRY(
      upload, as_s3(co_await call.objects().create_upload(std::move(upload), call.write_deadline()),
                    ErrorContext::write));

  XmlWriter xml;
  xml.open_root("InitiateMultipartUploadResult")
      .element("Bucket", call.bucket())
      .element("Key", call.key())
      .element("UploadId", upload.upload_id)
      .close();
  Reply reply = xml_reply(std::move(xml).take());
  reply.headers.add(new_encryption_headers(upload.encryption, call.headers()));
  if (checksum.algorithm != ChecksumAlgorithm::none) {
    reply.headers.add("x-amz-checksum-algorithm", std::string(algorithm_name(checksum.algorithm)));
    reply.headers.add("x-amz-checksum-type", std::string(checksum_type_name(checksum.type)));
  }
  if (has_lifecycle(call)) co_await add_abort_headers(call, upload.initiated_ms, reply.headers);
  co_return reply;
}

}  // namespace predastore::s3
