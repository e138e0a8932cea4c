#pragma once

#include <cstdint>
#include <optional>

#include "http/message.h"
#include "model/layout.h"
#include "object/object_store.h"
#include "s3wire/error_table.h"
#include "s3wire/query.h"

namespace predastore::s3 {

// The answer to GET or HEAD of one object: what to say and which bytes to send.
struct ReadPlan {
  unsigned status = 200;    // 200, 206 or 304
  http::Headers headers;    // without Content-Length
  std::uint64_t first = 0;  // of the bytes to send
  std::uint64_t size_bytes = 0;
};

// From the object as it is and everything the request says about it: conditions,
// partNumber or Range (with If-Range), response-* overrides, checksum mode. `parts_begin`: the
// offset of the first of the record's parts. It may hold only the consecutive parts that the
// request needs, followed by the last part of the object.
S3Result<ReadPlan> plan_read(const ObjectRecord& record, const Query& query,
                             const http::Headers& headers, std::uint64_t parts_begin = 0);
// The `parts_begin` of a reader's record.
std::uint64_t parts_begin_of(const object::ObjectReader& reader);

// The ETag of an imported object does not always show its parts.
bool is_multipart(const ObjectRecord& record);
std::size_t part_count(const ObjectRecord& record);

bool wants_checksums(const http::Headers& headers);
// The part that a request asks for, if it does and the number makes sense.
std::optional<PartNumber> part_wanted(const Query& query);

// The headers of an answer to GET or HEAD that come from the object: ETag, Last-Modified,
// Accept-Ranges, the content headers with the response-* parameters of the query over them, and
// x-amz-meta-*. InvalidArgument for an override that cannot be a header.
S3Result<http::Headers> answer_headers(const ObjectRecord& record, const Query& query);

}  // namespace predastore::s3
