#include "s3/version_listing.h"

#include <utility>

#include "s3/checksums.h"
#include "s3/dates.h"
#include "s3/object_headers.h"
#include "s3/storage_class.h"
#include "s3/utf8.h"

namespace predastore::s3 {
namespace {

constexpr std::string_view kOnlyVersion = "null";

void write_version(XmlWriter& xml, const NameEncoding& encoded, const meta::ListedObject& object,
                   const Owners& owners) {
  const ObjectRecord& record = object.record;
  xml.open("Version").element("ETag", quoted_etag(record.etag));
  if (record.checksum.algorithm != ChecksumAlgorithm::none) {
    xml.element("ChecksumAlgorithm", algorithm_name(record.checksum.algorithm))
        .element("ChecksumType", checksum_type_name(record.checksum.type));
  }
  xml.element("Size", record.size_bytes)
      .element("StorageClass", storage_class_of(record.headers))
      .element("Key", encoded(object.key))
      .element("VersionId", kOnlyVersion)
      .element("IsLatest", true)
      .element("LastModified", iso8601(record.last_modified_ms));
  write_owner(xml, "Owner", owners.of(record.headers));
  xml.close();
}

}  // namespace

S3Result<VersionListing> parse_version_listing(std::string bucket, const Query& query) {
  VersionListing listing;
  PREDA_TRY(listing.objects, parse_object_listing(std::move(bucket), query, false));
  listing.objects.marker = query.get("key-marker");
  if (!is_utf8(listing.objects.marker))
    return invalid_argument("The value is not UTF-8.", "key-marker", "");
  listing.objects.resume_after = listing.objects.marker;
  const std::string* version = query.find("version-id-marker");
  if (version == nullptr) return listing;
  if (version->empty())
    return invalid_argument("A version-id marker cannot be empty.", "version-id-marker", "");
  if (listing.objects.marker.empty()) {
    return invalid_argument("A version-id marker cannot be specified without a key marker.",
                            "version-id-marker", *version);
  }
  if (*version != kOnlyVersion)
    return invalid_argument("Invalid version id specified", "version-id-marker", *version);
  listing.version_id_marker = *version;
  return listing;
}

std::string version_listing_xml(const VersionListing& listing, const meta::ListPage& page,
                                const Owners& owners) {
  const ObjectListing& asked = listing.objects;
  NameEncoding encoded{asked.is_url_encoded};
  encoded.must_carry(asked.prefix);
  encoded.must_carry(asked.delimiter);
  encoded.must_carry(asked.marker);
  for (const meta::ListedObject& object : page.objects) encoded.must_carry(object.key);
  for (const std::string& prefix : page.common_prefixes) encoded.must_carry(prefix);

  XmlWriter xml;
  xml.open_root("ListVersionsResult")
      .element("Name", asked.bucket)
      .element("Prefix", encoded(asked.prefix))
      .element("KeyMarker", encoded(asked.marker))
      .element("VersionIdMarker", listing.version_id_marker.value_or(std::string{}));
  if (page.is_truncated) {
    xml.element("NextKeyMarker", encoded(page.next_start_after))
        .element("NextVersionIdMarker", kOnlyVersion);
  }
  xml.element("MaxKeys", std::uint64_t{asked.max_keys});
  if (!asked.delimiter.empty()) xml.element("Delimiter", encoded(asked.delimiter));
  if (encoded.is_url()) xml.element("EncodingType", "url");
  xml.element("IsTruncated", page.is_truncated);
  for (const meta::ListedObject& object : page.objects) write_version(xml, encoded, object, owners);
  for (const std::string& prefix : page.common_prefixes)
    xml.open("CommonPrefixes").element("Prefix", encoded(prefix)).close();
  xml.close();
  return std::move(xml).take();
}

}  // namespace predastore::s3
