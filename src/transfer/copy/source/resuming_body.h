#pragma once

#include <memory>

#include "copy/source/requester.h"

namespace predastore::copy::s3source {

// A range of one version. After a broken response, it requests the remaining bytes.
class ResumingBody final : public SourceBody {
 public:
  // `connection`, if given, has the verified response for the range pending.
  ResumingBody(Requester& requester, const SourceBucket& bucket, SourceVersion version,
               SourcePart range, std::unique_ptr<s3client::Connection> connection);

  Task<Result<void>> request_rest(RetryBudget& budget);
  Task<Result<Buffer>> read(std::size_t max_bytes) override;

 private:
  Task<Result<void>> finish_response();

  Requester& requester_;
  Request request_;
  SourceVersion version_;
  std::uint64_t next_byte_;
  std::uint64_t remaining_bytes_;
  std::unique_ptr<s3client::Connection> connection_;
};

}  // namespace predastore::copy::s3source
