#include <span>

#include "copy/source/details.h"
#include "copy/source/documents.h"
#include "copy/source/relay.h"
#include "copy/source/version_checks.h"
#include "s3wire/tagging.h"

namespace {

using namespace predastore;
using namespace predastore::copy;

void check_page(const Result<SourcePage>& page, const ListMarker& after) {
  if (!page) return;
  PREDA_ASSERT(page->next != after);
  for (const SourceVersion& version : page->versions) {
    PREDA_ASSERT(!version.key.empty() && !version.version_id.empty());
    PREDA_ASSERT(part_count_of(version.etag) <= 10'000);
    (void)check_importable(version);
  }
}

void check_details(const http::Headers& headers, const s3source::SourceTags& tags) {
  const auto details = s3source::details_of({"b", true, true}, {.etag = "e-2"}, headers, tags);
  if (!details) return;
  const auto stored = details->headers.find("x-amz-tagging");
  PREDA_ASSERT(stored == details->headers.end() || s3::parse_tagging_header(stored->second));
}

}  // namespace

// No response crashes a parser, gives a page that repeats its marker, or gives tags
// that the gateway cannot read.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text = as_text(std::as_bytes(std::span{data, size}));
  for (const ListMarker& after : {ListMarker{}, ListMarker{"b", "v1", "b"}}) {
    check_page(s3source::parse_version_listing(text, after), after);
    check_page(s3source::parse_object_listing(text, after), after);
  }
  (void)s3source::parse_bucket_listing(text);
  (void)s3source::parse_part_page(text);
  (void)s3source::decode_relayed_request(text);
  (void)s3source::decode_relayed_response(text);
  if (const auto tags = s3source::parse_source_tags(text)) check_details({}, *tags);

  http::ResponseHead head;
  if (http::parse_response_head(text, {}, head)) return 0;
  check_details(head.headers, {});
  if (const auto range = s3source::parse_content_range(head.headers.get("content-range")))
    PREDA_ASSERT(range->size_bytes > 0 &&
                 range->size_bytes <= range->total_bytes - range->first_byte);
  return 0;
}
