#include "s3/website/page_read.h"

#include "s3/website/routing.h"

namespace predastore::s3 {

http::RequestHead PageRead::request_for(const http::RequestHead& visitor) const {
  http::RequestHead head;
  head.method = visitor.method;
  if (!is_requested_page()) return head;
  for (const http::Header& header : visitor.headers.entries()) {
    if (http::equal_ignoring_case(header.name, "range") ||
        http::starts_ignoring_case(header.name, "if-"))
      head.headers.add(header.name, header.value);
  }
  return head;
}

S3Result<ReadPlan> PageRead::plan(const ObjectRecord& record, const http::Headers& headers) const {
  if (!redirect_to.empty()) return ReadPlan{302, {{"Location", redirect_to}}};
  const auto location = record.headers.find("x-amz-website-redirect-location");
  if (location != record.headers.end())
    return ReadPlan{301, {{"Location", escape_location(location->second)}}};
  PREDA_TRY(ReadPlan read, plan_read(record, Query{}, headers));
  read.headers.remove("x-amz-tagging-count");
  if (error_status != 0) read.status = error_status;
  return read;
}

}  // namespace predastore::s3
