#pragma once

#include <map>
#include <string>
#include <string_view>

#include "model/layout.h"
#include "s3wire/error_table.h"
#include "s3wire/xml_reader.h"

namespace predastore::s3 {

// Tags of an object (at most ten) or of a bucket (50), keys of 1..128 and values of 0..256
// characters, of letters, digits, spaces and _ . : / = + - @. Those of an object are kept in its
// record beside its headers, as one "header" in the form of x-amz-tagging (k=v&k2=v2), and never
// sent as that.
using Tags = std::map<std::string, std::string>;
inline constexpr std::size_t kObjectTagsMax = 10;
inline constexpr std::size_t kBucketTagsMax = 50;

// InvalidTag, BadRequest (too many), and of a header InvalidArgument (malformed, a key twice).
S3Result<Tags> parse_tagging_header(std::string_view header);
// MalformedXML, too.
S3Result<Tags> parse_tagging_document(std::string_view document,
                                      std::size_t tags_max = kObjectTagsMax);
S3Result<Tags> parse_tag_resource(std::string_view document);  // of a bucket, by S3 Control
// The <Tag> elements inside the element that has just been opened, to its end.
S3Result<void> read_tags(XmlReader& reader, std::size_t tags_max, Tags& tags);
S3Result<void> check_tag_count(std::size_t count, std::size_t tags_max);
std::string encode_tagging(const Tags& tags);  // empty when there is none
std::string tagging_xml(const Tags& tags);

// Those of a stored object.
Tags tags_of(const ObjectRecord& record);

}  // namespace predastore::s3
