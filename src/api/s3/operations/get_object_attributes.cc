#include <algorithm>
#include <utility>

#include "base/parse.h"
#include "base/text.h"
#include "model/storage_class.h"
#include "s3/encryption/data_keys.h"
#include "s3/operations/operations.h"
#include "s3/read_plan.h"
#include "s3wire/checksums.h"
#include "s3wire/dates.h"
#include "s3wire/range.h"
#include "s3wire/versioning.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {
namespace {

struct Asked {
  bool etag = false;
  bool checksum = false;
  bool object_parts = false;
  bool storage_class = false;
  bool object_size = false;
  std::uint32_t max_parts = 1000;
  std::uint32_t after_part = 0;
};

S3Result<void> ask(std::string_view name, Asked& asked) {
  if (name == "ETag") {
    asked.etag = true;
  } else if (name == "Checksum") {
    asked.checksum = true;
  } else if (name == "ObjectParts") {
    asked.object_parts = true;
  } else if (name == "StorageClass") {
    asked.storage_class = true;
  } else if (name == "ObjectSize") {
    asked.object_size = true;
  } else {
    return invalid_argument("Invalid attribute name specified.", "x-amz-object-attributes", name);
  }
  return {};
}

S3Result<std::uint32_t> number_header(const http::Headers& headers, std::string_view name,
                                      std::uint32_t otherwise, std::uint64_t max) {
  const std::string* text = headers.find(name);
  if (text == nullptr) return otherwise;
  const std::optional<std::uint64_t> value = parse_decimal(*text);
  if (!value || *value > 0x7fffffff)
    return invalid_argument("The value is not an integer within integer range", name, *text);
  return static_cast<std::uint32_t>(std::min(*value, max));
}

S3Result<Asked> parse_asked(const http::Headers& headers) {
  Asked asked;
  bool has_any = false;
  for (std::string_view list : headers.all("x-amz-object-attributes")) {
    while (!list.empty()) {
      PREDA_CHECK(ask(trim_blanks(take_until(list, ',')), asked));
      has_any = true;
    }
  }
  if (!has_any) {
    return S3Error{S3Code::InvalidRequest,
                   "The x-amz-object-attributes header specifying the attributes to be retrieved "
                   "is either missing or empty"};
  }
  PREDA_TRY(asked.max_parts, number_header(headers, "x-amz-max-parts", 1000, 1000));
  PREDA_TRY(asked.after_part, number_header(headers, "x-amz-part-number-marker", 0, 0x7fffffff));
  return asked;
}

void write_parts(XmlWriter& xml, const ObjectRecord& record, const Asked& asked) {
  std::vector<const ObjectPart*> page;
  bool is_truncated = false;
  for (const ObjectPart& part : record.parts) {
    if (part.part_number.value() <= asked.after_part) continue;
    if (page.size() == asked.max_parts) {
      is_truncated = true;
      break;
    }
    page.push_back(&part);
  }
  const std::uint32_t last = page.empty() ? asked.after_part : page.back()->part_number.value();
  xml.open("ObjectParts")
      .element("PartsCount", std::uint64_t{record.parts.size()})
      .element("PartNumberMarker", std::uint64_t{asked.after_part})
      .element("NextPartNumberMarker", std::uint64_t{last})
      .element("MaxParts", std::uint64_t{asked.max_parts})
      .element("IsTruncated", is_truncated);
  for (const ObjectPart* part : page) {
    xml.open("Part")
        .element("PartNumber", std::uint64_t{part->part_number.value()})
        .element("Size", part->size_bytes);
    if (part->checksum.algorithm != ChecksumAlgorithm::none)
      xml.element(checksum_element(part->checksum.algorithm), checksum_text(part->checksum, 1));
    xml.close();
  }
  xml.close();
}

std::string attributes_xml(const ObjectRecord& record, const Asked& asked) {
  XmlWriter xml;
  xml.open_root("GetObjectAttributesResponse");
  if (asked.etag) xml.element("ETag", record.etag);
  if (asked.checksum && record.checksum.algorithm != ChecksumAlgorithm::none) {
    // Here, and nowhere else, AWS leaves the number of parts out of a composite one.
    xml.open("Checksum")
        .element(checksum_element(record.checksum.algorithm),
                 to_base64(as_bytes(record.checksum.value)))
        .element("ChecksumType", checksum_type_name(record.checksum.type))
        .close();
  }
  if (asked.object_parts && is_multipart(record)) write_parts(xml, record, asked);
  if (asked.storage_class) xml.element("StorageClass", storage_class_of(record.headers));
  if (asked.object_size) xml.element("ObjectSize", record.size_bytes);
  xml.close();
  return std::move(xml).take();
}

}  // namespace

Task<S3Result<Reply>> get_object_attributes(Call& call) {
  PREDA_CO_TRY(Asked asked, parse_asked(call.headers()));
  object::ObjectName name = call.object_name();
  PREDA_CO_TRY(ObjectRecord record,
               as_s3(co_await call.objects().find(std::move(name), object::PartList::complete)));
  PREDA_CO_CHECK(call.permit.confirm(record));
  const bool needs_checksums = asked.checksum || asked.object_parts;
  PREDA_CO_CHECK(co_await unlock_record(call, record, needs_checksums));
  Reply reply = xml_reply(attributes_xml(record, asked));
  reply.headers.add("Last-Modified", http_date(record.last_modified_ms));
  add_version_header(reply.headers, record);
  co_return reply;
}

}  // namespace predastore::s3
