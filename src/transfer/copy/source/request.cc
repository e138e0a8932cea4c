#include "copy/source/request.h"

namespace predastore::importer::s3source {

Request bucket_request(const std::string& bucket, std::string_view permission) {
  return Request{{.path = "/" + bucket, .bucket = bucket, .has_bucket_path = true}, permission};
}

Request object_request(const SourceBucket& bucket, const std::string& key,
                       const std::string& version_id) {
  Request request = bucket_request(bucket.name, "s3:GetObject");
  request.path.append("/").append(key);
  if (!version_id.empty() && (bucket.was_versioned || version_id != kNullVersionId)) {
    request.query["versionId"] = version_id;
    request.permission = "s3:GetObjectVersion";
  }
  return request;
}

Request first_byte_request(Request request) {
  request.method = "GET";
  request.headers["range"] = "bytes=0-0";
  request.body_max_bytes = 1;
  return request;
}

}  // namespace predastore::importer::s3source
