#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "access/decision.h"
#include "env/task.h"
#include "s3/authorization/decided_request.h"
#include "s3wire/query.h"

// The transport of MinIO's admin API, which `mc admin` calls on the S3 endpoint.
namespace predastore::s3 {

// A request whose signature has been verified.
struct MinioAdminRequest {
  std::string method{};
  std::string route{};  // the path after /minio/admin/, such as "v3/info"
  Query query{};
  std::string body{};  // empty until the service stores the result of read_body()
  access::IdentityPtr identity{};
  std::string session_token{};
  access::RequestContext context{};
  // Lets the gateway admit another request while this one waits in a bounded queue.
  std::function<void()> release_turn{};
  // Called at most once, after the authorization. After an error, the service must change nothing,
  // and the gateway replaces its response.
  std::function<Task<Result<std::string>>()> read_body{};
};

struct MinioAdminResponse {
  unsigned status = 200;
  std::string body{};  // with an error code: the message
  // For logs and metrics. Both must be literals, never the client's text.
  std::string_view error_code{};
  std::string_view operation = "Unknown";
  std::vector<AccessCheck> checks{};
  IdentityChange change{};
};

using MinioAdminService = std::function<Task<MinioAdminResponse>(MinioAdminRequest request)>;

inline constexpr std::string_view kMinioAdminPath = "/minio/admin/";

}  // namespace predastore::s3
