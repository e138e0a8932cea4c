#include <algorithm>
#include <span>

#include "base/assert.h"
#include "base/buffer.h"
#include "s3client/documents.h"

// No input crashes a parser, or puts a line break into a log line.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  const std::string_view text = as_text(std::as_bytes(std::span{data, size}));
  (void)s3client::parse_list_page(text);
  (void)s3client::parse_upload_id(text);
  (void)s3client::parse_completed_etag(text);
  if (const auto error = s3client::parse_service_error(text))
    PREDA_ASSERT((error->code + error->message).find_first_of("\r\n") == std::string::npos);
  return 0;
}
