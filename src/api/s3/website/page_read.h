#pragma once

#include <string>

#include "s3/read_plan.h"

namespace predastore::s3 {

// One GetObject or HeadObject on behalf of a website's visitor.
struct PageRead {
  std::string key{};
  unsigned error_status = 0;  // if set, the object is an error document
  std::string redirect_to{};  // if set, the response is a 302 provided that the object is readable

  bool is_requested_page() const { return error_status == 0 && redirect_to.empty(); }
  // The S3 request. It has none of the visitor's credentials, parameters and x-amz-* headers.
  http::RequestHead request_for(const http::RequestHead& visitor) const;
  // Takes the place of plan_read().
  S3Result<ReadPlan> plan(const ObjectRecord& record, const http::Headers& headers) const;
};

}  // namespace predastore::s3
