#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "copy/source/source.h"

// Parses the source's XML responses. Unavailable: the document is incomplete or wrong.
namespace predastore::copy::s3source {

// `after` is the marker of the request. A page that does not continue after it is rejected.
Result<SourcePage> parse_version_listing(std::string_view xml, const ListMarker& after);
Result<SourcePage> parse_object_listing(std::string_view xml, const ListMarker& after);  // V2

struct BucketPage {
  std::vector<std::string> names;
  std::string next_token;  // empty on the last page
};
Result<BucketPage> parse_bucket_listing(std::string_view xml);

// Accepts tags that a PUT would reject.
using SourceTags = std::map<std::string, std::string>;
Result<SourceTags> parse_source_tags(std::string_view xml);

// Of GetObjectAttributes. `first_byte` is not set. MinIO reports the sizes on its drives.
struct PartPage {
  std::string etag;
  std::vector<SourcePart> parts;
  bool is_truncated = false;
};
Result<PartPage> parse_part_page(std::string_view xml);

// Whether a server has ignored a subresource that it does not know, and listed the bucket.
bool is_object_listing(std::string_view xml);

std::string_view unquoted_etag(std::string_view etag);

}  // namespace predastore::copy::s3source
