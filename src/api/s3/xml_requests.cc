#include "s3/xml_requests.h"

#include <utility>

#include "base/parse.h"
#include "s3/conditions.h"
#include "s3wire/range.h"
#include "s3wire/xml_reader.h"

namespace predastore::s3 {
namespace {

using Event = XmlReader::Event;

// Reads on until the element that has just been opened is closed; its text, or none when the
// document is damaged.
std::optional<std::string> skip_element(XmlReader& reader) {
  const std::size_t depth = reader.depth();
  while (true) {
    const Event event = reader.next();
    if (event == Event::error || event == Event::finished) return std::nullopt;
    if (event == Event::end && reader.depth() < depth) return reader.text();
  }
}

// Calls `child(name, text)` for each child of the element that has just been opened; a child's own
// children are read over. Stops at the first error.
template <class Child>
S3Result<void> for_each_child(XmlReader& reader, Child child) {
  while (true) {
    const Event event = reader.next();
    if (event == Event::end) return {};
    if (event != Event::start) return reader.error();
    const std::string name = reader.name();
    const std::optional<std::string> text = skip_element(reader);
    if (!text) return reader.error();
    PREDA_CHECK(child(name, *text));
  }
}

S3Result<void> read_delete_entry(XmlReader& reader, DeleteEntry& entry) {
  const auto read = [&](const std::string& name, const std::string& text) -> S3Result<void> {
    if (name == "Key") entry.key = text;
    if (name == "VersionId") entry.version_id = text;
    if (name == "ETag") entry.etag = text;
    // Conditions of directory buckets: they may not be left out of account.
    if (name == "LastModifiedTime" || name == "Size")
      return reader.error("must not contain " + name);
    return {};
  };
  return for_each_child(reader, read);
}

S3Result<CompleteEntry> read_complete_entry(XmlReader& reader) {
  CompleteEntry entry;
  bool has_number = false;
  bool has_etag = false;
  const auto read = [&](const std::string& name, const std::string& text) -> S3Result<void> {
    if (name == "PartNumber") {
      const std::optional<std::uint64_t> number = parse_decimal(strip(text));
      if (!number) return malformed_xml("PartNumber must be a whole number");
      if (*number < 1 || *number > kPartsMax) return S3Code::InvalidPart;
      entry.part_number = PartNumber{static_cast<std::uint16_t>(*number)};
      has_number = true;
    } else if (name == "ETag") {
      entry.etag = std::string(unquoted_etag(strip(text)));
      has_etag = true;
    } else if (const auto algorithm = algorithm_of_element(name)) {
      PREDA_TRY(entry.checksum, parse_claimed(*algorithm, strip(text)));
    }
    return {};
  };
  PREDA_CHECK(for_each_child(reader, read));
  if (!has_number || !has_etag) return malformed_xml("Part must contain PartNumber and ETag");
  return entry;
}

}  // namespace

S3Result<DeleteDocument> parse_delete(std::string_view document) {
  XmlReader reader{document};
  PREDA_CHECK(reader.enter("Delete"));
  DeleteDocument found;
  while (true) {
    const Event event = reader.next();
    if (event == Event::end) break;
    if (event != Event::start) return reader.error();
    if (reader.name() == "Object") {
      DeleteEntry entry;
      PREDA_CHECK(read_delete_entry(reader, entry));
      if (entry.key.empty()) return malformed_xml("Object must contain a Key that is not empty");
      if (found.entries.size() == kDeleteKeysMax)
        return malformed_xml("Object occurs too often; the limit is 1000");
      found.entries.push_back(std::move(entry));
      continue;
    }
    const bool is_quiet = reader.name() == "Quiet";
    const std::optional<std::string> text = skip_element(reader);
    if (!text) return reader.error();
    if (is_quiet) found.is_quiet = strip(*text) == "true";
  }
  if (reader.next() != Event::finished) return reader.error();
  if (found.entries.empty()) return malformed_xml("Delete must contain Object");
  return found;
}

S3Result<std::vector<CompleteEntry>> parse_complete(std::string_view document) {
  XmlReader reader{document};
  PREDA_CHECK(reader.enter("CompleteMultipartUpload"));
  std::vector<CompleteEntry> parts;
  bool is_ascending = true;
  while (true) {
    const Event event = reader.next();
    if (event == Event::end) break;
    if (event != Event::start) return reader.error();
    if (reader.name() != "Part") {
      if (!skip_element(reader)) return reader.error();
      continue;
    }
    PREDA_TRY(CompleteEntry entry, read_complete_entry(reader));
    if (parts.size() == kPartsMax)
      return malformed_xml("Part occurs too often; the limit is 10000");
    if (!parts.empty() && entry.part_number <= parts.back().part_number) is_ascending = false;
    parts.push_back(std::move(entry));
  }
  if (reader.next() != Event::finished) return reader.error();
  if (parts.empty()) return malformed_xml("CompleteMultipartUpload must contain Part");
  if (!is_ascending) return S3Code::InvalidPartOrder;
  return parts;
}

S3Result<CreateBucketDocument> parse_create_bucket(std::string_view document) {
  CreateBucketDocument found;
  if (strip(document).empty()) return found;
  XmlReader reader{document};
  PREDA_CHECK(reader.enter("CreateBucketConfiguration"));
  bool is_directory = false;
  while (true) {
    const Event event = reader.next();
    if (event == Event::end) break;
    if (event != Event::start) return reader.error();
    const std::string name = reader.name();
    if (name == "Tags") {
      PREDA_CHECK(read_tags(reader, kBucketTagsMax, found.tags));
      continue;
    }
    const std::optional<std::string> text = skip_element(reader);
    if (!text) return reader.error();
    if (name == "LocationConstraint") found.location_constraint = std::string(strip(*text));
    if (name == "Location" || name == "Bucket") is_directory = true;
  }
  if (reader.next() != Event::finished) return reader.error();
  // Leaving that out of account would make another bucket.
  if (is_directory) return S3Code::NotImplemented;
  return found;
}

}  // namespace predastore::s3
