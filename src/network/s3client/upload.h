#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "digest/hash.h"
#include "s3client/client.h"

namespace predastore::s3client {

// Stores a stream of unknown length as one object, with one part in memory. A stream that fits into
// one part is a single PUT. Parts grow by the initial size after every 1,000, so the default allows
// 859 GiB within the 10,000 parts of S3.
class Upload {
 public:
  static constexpr std::size_t kPartBytes = std::size_t{16} << 20;

  // `client` and `blocking`, which computes the hashes, outlive this.
  Upload(Client& client, Blocking& blocking, ObjectName name, std::size_t part_bytes = kPartBytes);

  void set_headers(Fields headers) { headers_ = std::move(headers); }  // before the first write
  // For credentials that may only write. The server still checks the digests of each request.
  void skip_verification() { verifies_ = false; }

  Task<Result<void>> write(Buffer bytes);
  // Succeeds only if the bucket then lists the object, and not with a different size. If the ETag
  // is not the expected MD5, the object is also downloaded and compared; this is skipped for an
  // SSE-KMS object that the credentials may not read.
  Task<Result<void>> finish();
  // Call this after any error, or the server keeps the uploaded parts. If the upload's client was
  // stopped, pass another one.
  Task<Result<void>> abort(Client& client);

  std::uint64_t size_bytes() const { return size_bytes_; }

 private:
  struct Sent {
    std::string etag;
    std::string md5;  // raw
  };
  Task<Result<Sent>> put_buffer();
  Task<Result<void>> send_part();
  Task<Result<void>> complete();
  Task<Result<void>> verify(std::string etag, std::string expected_etag);
  Task<Result<void>> check_listed();
  Task<Result<void>> check_content();
  Error verification_failure(std::string_view reason) const;

  Client& client_;
  Blocking& blocking_;
  ObjectName name_;
  std::size_t part_bytes_;
  Fields headers_;
  bool verifies_ = true;
  BufferChain buffer_;
  std::uint64_t size_bytes_ = 0;
  digest::Sha256 content_hash_;
  std::string upload_id_;  // not empty while a multipart upload is open
  std::vector<std::string> part_etags_;
  digest::Md5 part_md5s_;
  bool is_kms_encrypted_ = false;
};

}  // namespace predastore::s3client
