#include "s3wire/tagging.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/parse.h"
#include "base/utf8.h"
#include "s3wire/query.h"
#include "s3wire/xml_reader.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {
namespace {

constexpr std::size_t kTagKeyMax = 128;    // characters
constexpr std::size_t kTagValueMax = 256;  // characters

bool is_tag_char(std::uint32_t code) {
  if (code >= 0x80) return true;  // letters and digits of all scripts; which ones, AWS decides
  const char c = static_cast<char>(code);
  return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ||
         std::string_view(" _.:/=+-@").find(c) != std::string_view::npos;
}

// Characters of allowed text; none for other text.
std::optional<std::size_t> tag_text_size(std::string_view text) {
  std::size_t count = 0;
  while (!text.empty()) {
    const Utf8Char next = first_utf8_char(text);
    if (next.size == 0 || !is_tag_char(next.code)) return std::nullopt;
    text.remove_prefix(next.size);
    ++count;
  }
  return count;
}

S3Error invalid_tag(std::string message, const std::string& key) {
  return S3Error{S3Code::InvalidTag, std::move(message)}.with("TagKey", key);
}

S3Result<void> add_tag(Tags& tags, std::string key, std::string value, std::size_t tags_max) {
  const std::optional<std::size_t> key_size = tag_text_size(key);
  const std::optional<std::size_t> value_size = tag_text_size(value);
  if (!key_size || *key_size == 0 || *key_size > kTagKeyMax || key.starts_with("aws:"))
    return invalid_tag("The TagKey you have provided is invalid", key);
  if (!value_size || *value_size > kTagValueMax)
    return invalid_tag("The TagValue you have provided is invalid", key);
  if (tags.contains(key)) return invalid_tag("Cannot provide multiple Tags with the same key", key);
  PREDA_CHECK(check_tag_count(tags.size() + 1, tags_max));
  tags.emplace(std::move(key), std::move(value));
  return {};
}

// One <Tag> that has just been opened.
S3Result<void> read_tag(XmlReader& reader, std::size_t tags_max, Tags& tags) {
  std::optional<std::string> key;
  std::optional<std::string> value;
  while (true) {
    const XmlReader::Event event = reader.next();
    if (event == XmlReader::Event::end) break;
    if (event != XmlReader::Event::start) return reader.error();
    std::optional<std::string>& field = reader.name() == "Key" ? key : value;
    if (field || (reader.name() != "Key" && reader.name() != "Value")) return reader.error();
    if (reader.next() != XmlReader::Event::end) return reader.error();
    field = reader.text();
  }
  if (!key || !value) return malformed_xml("Tag must contain Key and Value");
  return add_tag(tags, std::move(*key), std::move(*value), tags_max);
}

S3Result<Tags> parse_tag_list(std::string_view document, std::string_view root,
                              std::string_view list, std::size_t tags_max) {
  XmlReader reader{document};
  using Event = XmlReader::Event;
  Tags tags;
  PREDA_CHECK(reader.enter(root));
  PREDA_CHECK(reader.enter(list));
  PREDA_CHECK(read_tags(reader, tags_max, tags));
  if (reader.next() != Event::end || reader.next() != Event::finished) return reader.error();
  return tags;
}

}  // namespace

S3Result<Tags> parse_tagging_header(std::string_view header) {
  const std::string_view whole = header;
  Tags tags;
  while (!header.empty()) {
    const std::string_view pair = take_until(header, '&');
    if (pair.empty()) continue;
    const std::size_t equals = std::min(pair.find('='), pair.size());
    std::optional<std::string> key = decode_query(pair.substr(0, equals));
    std::optional<std::string> value = decode_query(pair.substr(std::min(equals + 1, pair.size())));
    const bool is_pair = pair.find('=', equals + 1) == std::string_view::npos;
    if (!key || !value || !is_pair || tags.contains(*key)) {
      return invalid_argument(
          "The header 'x-amz-tagging' shall be encoded as UTF-8 then URLEncoded "
          "URL query parameters without tag name duplicates.",
          kTaggingHeader, whole);
    }
    PREDA_CHECK(add_tag(tags, std::move(*key), std::move(*value), kObjectTagsMax));
  }
  return tags;
}

S3Result<void> check_tag_count(std::size_t count, std::size_t tags_max) {
  if (count <= tags_max) return {};
  return S3Error{S3Code::BadRequest,
                 (tags_max == kObjectTagsMax ? "Object tags cannot be greater than "
                                             : "Bucket tag count cannot be greater than ") +
                     std::to_string(tags_max)};
}

S3Result<void> read_tags(XmlReader& reader, std::size_t tags_max, Tags& tags) {
  while (true) {
    const XmlReader::Event event = reader.next();
    if (event == XmlReader::Event::end) return {};
    if (event != XmlReader::Event::start || reader.name() != "Tag") return reader.error();
    PREDA_CHECK(read_tag(reader, tags_max, tags));
  }
}

S3Result<Tags> parse_tagging_document(std::string_view document, std::size_t tags_max) {
  return parse_tag_list(document, "Tagging", "TagSet", tags_max);
}

S3Result<Tags> parse_tag_resource(std::string_view document) {
  return parse_tag_list(document, "TagResourceRequest", "Tags", kBucketTagsMax);
}

std::string encode_tagging(const Tags& tags) {
  std::string text;
  for (const auto& [key, value] : tags) {
    if (!text.empty()) text += '&';
    text += encode_uri(key, false) + "=" + encode_uri(value, false);
  }
  return text;
}

std::string tagging_xml(const Tags& tags) {
  XmlWriter xml;
  xml.open_root("Tagging").open("TagSet");
  for (const auto& [key, value] : tags)
    xml.open("Tag").element("Key", key).element("Value", value).close();
  xml.close().close();
  return std::move(xml).take();
}

Tags tags_of(const ObjectRecord& record) {
  const auto at = record.headers.find(kTaggingHeader);
  if (at == record.headers.end()) return {};
  S3Result<Tags> tags = parse_tagging_header(at->second);
  return tags ? *std::move(tags) : Tags{};
}

}  // namespace predastore::s3
