#include <utility>

#include "base/utf8.h"
#include "model/storage_class.h"
#include "s3/listing.h"
#include "s3wire/checksums.h"
#include "s3wire/dates.h"
#include "s3wire/object_headers.h"
#include "s3wire/versioning.h"

namespace predastore::s3 {
namespace {

void write_version_content(XmlWriter& xml, const ObjectRecord& record) {
  xml.element("ETag", quoted_etag(record.etag));
  if (record.checksum.algorithm != ChecksumAlgorithm::none) {
    xml.element("ChecksumAlgorithm", algorithm_name(record.checksum.algorithm))
        .element("ChecksumType", checksum_type_name(record.checksum.type));
  }
  xml.element("Size", record.size_bytes).element("StorageClass", storage_class_of(record.headers));
}

void write_version(XmlWriter& xml, const NameEncoding& encoded, const meta::ListedVersion& version,
                   const Owners& owners, std::string_view details) {
  const ObjectRecord& record = version.record;
  xml.open(record.is_delete_marker ? "DeleteMarker" : "Version");
  if (!record.is_delete_marker) write_version_content(xml, record);
  xml.element("Key", encoded(version.key))
      .element("VersionId", record.version_selector())
      .element("IsLatest", version.is_latest)
      .element("LastModified", iso8601(record.last_modified_ms));
  write_owner(xml, "Owner", owners.of(record.headers));
  xml.raw(details).close();
}

}  // namespace

meta::VersionQuery VersionListing::query() const {
  return {objects.bucket,
          objects.prefix,
          objects.delimiter,
          objects.marker,
          version_id_marker.value_or(""),
          objects.max_keys};
}

S3Result<VersionListing> parse_version_listing(std::string bucket, const Query& query) {
  VersionListing listing;
  PREDA_TRY(listing.objects, parse_object_listing(std::move(bucket), query, false));
  listing.objects.marker = query.get("key-marker");
  if (!is_utf8(listing.objects.marker))
    return invalid_argument("The value is not UTF-8.", "key-marker", "");
  const std::string* version = query.find("version-id-marker");
  if (version == nullptr) return listing;
  if (version->empty())
    return invalid_argument("A version-id marker cannot be empty.", "version-id-marker", "");
  if (listing.objects.marker.empty()) {
    return invalid_argument("A version-id marker cannot be specified without a key marker.",
                            "version-id-marker", *version);
  }
  if (!check_version_id(*version))
    return invalid_argument("Invalid version id specified", "version-id-marker", *version);
  listing.version_id_marker = *version;
  return listing;
}

std::string version_listing_xml(const VersionListing& listing, const meta::VersionPage& page,
                                const Owners& owners) {
  const ObjectListing& asked = listing.objects;
  const NameEncoding encoded{asked.is_url_encoded};

  XmlWriter xml;
  xml.open_root("ListVersionsResult")
      .element("Name", asked.bucket)
      .element("Prefix", encoded(asked.prefix))
      .element("KeyMarker", encoded(asked.marker))
      .element("VersionIdMarker", listing.version_id_marker.value_or(std::string{}));
  if (page.is_truncated) {
    xml.element("NextKeyMarker", encoded(page.next_key_marker));
    if (!page.next_version_id_marker.empty())
      xml.element("NextVersionIdMarker", page.next_version_id_marker);
  }
  xml.element("MaxKeys", std::uint64_t{asked.max_keys});
  if (!asked.delimiter.empty()) xml.element("Delimiter", encoded(asked.delimiter));
  if (encoded.is_url()) xml.element("EncodingType", "url");
  xml.element("IsTruncated", page.is_truncated);
  for (std::size_t i = 0; i < page.versions.size(); ++i)
    write_version(xml, encoded, page.versions[i], owners, asked.details_of(i));
  for (const std::string& prefix : page.common_prefixes)
    xml.open("CommonPrefixes").element("Prefix", encoded(prefix)).close();
  xml.close();
  return std::move(xml).take();
}

}  // namespace predastore::s3
