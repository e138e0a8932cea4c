#include "copy/source/documents.h"

#include <fmt/format.h>

#include <algorithm>
#include <pugixml.hpp>
#include <set>
#include <tuple>
#include <utility>

#include "http/message.h"
#include "s3wire/dates.h"
#include "s3wire/query.h"
#include "s3wire/range.h"
#include "s3wire/version_digest.h"

namespace predastore::copy::s3source {
namespace {

Error bad_document(std::string problem) {
  return make_error(ErrorCode::Unavailable, std::move(problem));
}

// MinIO spells some root elements with a lower-case initial.
Result<pugi::xml_node> load_document(pugi::xml_document& document, std::string_view xml,
                                     std::string_view root_name) {
  constexpr unsigned kOptions = pugi::parse_default | pugi::parse_ws_pcdata_single;
  if (!document.load_buffer(xml.data(), xml.size(), kOptions, pugi::encoding_utf8))
    return bad_document(
        fmt::format("the response is truncated or is not a {} document", root_name));
  const pugi::xml_node root = document.document_element();
  if (!http::equal_ignoring_case(root.name(), root_name) || !root.next_sibling().empty())
    return bad_document(fmt::format("the response is not a {} document", root_name));
  return root;
}

Result<bool> parse_is_truncated(pugi::xml_node root) {
  const std::string_view text = root.child_value("IsTruncated");
  if (http::equal_ignoring_case(text, "true")) return true;
  if (http::equal_ignoring_case(text, "false")) return false;
  return bad_document("the listing has no valid IsTruncated element");
}

// A server that ignores encoding-type=url does not repeat it in the response.
bool has_encoded_keys(pugi::xml_node root) {
  return std::string_view{root.child_value("EncodingType")} == "url";
}

// AWS and MinIO encode a space as "+", Predastore as "%20". All encode a plus sign.
Result<std::string> decode_listed_key(std::string_view text, bool is_encoded) {
  std::optional<std::string> key = is_encoded ? s3::decode_query(text) : std::string{text};
  if (!key || key->empty()) return bad_document("the listing has an invalid key");
  return *std::move(key);
}

Result<SourceVersion> parse_listed_version(pugi::xml_node entry, bool is_encoded) {
  SourceVersion version;
  PREDA_TRY(version.key, decode_listed_key(entry.child_value("Key"), is_encoded));
  version.version_id = entry.child_value("VersionId");
  if (version.version_id.empty()) version.version_id = kNullVersionId;
  const auto time_ms = s3::parse_timestamp_ms(entry.child_value("LastModified"));
  if (!time_ms) return bad_document("the listing has an entry without a valid LastModified");
  version.last_modified_ms = *time_ms;
  version.is_delete_marker = std::string_view{entry.name()} == "DeleteMarker";
  if (version.is_delete_marker) return version;

  const auto size_bytes = s3::parse_decimal(entry.child_value("Size"));
  if (!size_bytes) return bad_document("the listing has an entry without a valid Size");
  version.size_bytes = *size_bytes;
  version.etag = unquoted_etag(entry.child_value("ETag"));
  version.storage_class = entry.child_value("StorageClass");
  version.digest = entry.child_value(s3::origin::kDigestElement);
  version.is_restored = !entry.child("RestoreStatus").child("RestoreExpiryDate").empty();
  return version;
}

struct ListedEntry {
  SourceVersion version;
  bool is_latest = false;
};

// Some releases of MinIO list all versions of a page before its delete markers, or after them.
bool is_grouped_by_kind(const std::vector<ListedEntry>& entries) {
  std::set<std::string_view> keys;
  std::string_view previous_key;
  for (const auto& [version, is_latest] : entries) {
    const bool is_repeated = !keys.insert(version.key).second;
    if (is_repeated && (is_latest || version.key != previous_key)) return true;
    previous_key = version.key;
  }
  return false;
}

// Only a grouped page is ordered by time, because AWS dates a multipart object by its start.
std::vector<SourceVersion> in_version_order(std::vector<ListedEntry> entries) {
  if (is_grouped_by_kind(entries)) {
    std::ranges::stable_sort(entries, {}, [](const ListedEntry& entry) {
      return std::tuple{std::string_view{entry.version.key}, !entry.is_latest,
                        -entry.version.last_modified_ms};
    });
  }
  std::vector<SourceVersion> versions;
  for (ListedEntry& entry : entries) versions.push_back(std::move(entry.version));
  return versions;
}

Result<std::vector<SourceVersion>> parse_listed_versions(pugi::xml_node root,
                                                         const ListMarker& after) {
  const bool is_encoded = has_encoded_keys(root);
  std::vector<ListedEntry> entries;
  for (const pugi::xml_node entry : root.children()) {
    const std::string_view name = entry.name();
    if (name == "CommonPrefixes") return bad_document("the listing is grouped by a delimiter");
    if (name != "Version" && name != "DeleteMarker" && name != "Contents") continue;
    PREDA_TRY(SourceVersion version, parse_listed_version(entry, is_encoded));
    // Some servers include the marker's own key.
    if (version.key == after.key && after.version_id.empty()) continue;
    entries.push_back({std::move(version), entry.child("IsLatest").text().as_bool()});
  }
  return in_version_order(std::move(entries));
}

// The source's marker is opaque: MinIO appends the state of its cache to the key.
Result<void> set_next_marker(SourcePage& page, const ListMarker& after, std::string token,
                             std::string version_id) {
  if (token.empty()) return bad_document("the listing is truncated but has no next marker");
  ListMarker next{page.versions.empty() ? after.key : page.versions.back().key,
                  std::move(version_id), std::move(token)};
  const bool repeats_entry =
      !page.versions.empty() && next.key == after.key && next.version_id == after.version_id;
  const bool repeats_token = next.token == after.token && next.version_id == after.version_id;
  // Single keys may be out of order, because not every server sorts by UTF-8 bytes.
  const bool restarts = !page.versions.empty() &&
                        std::ranges::all_of(page.versions, [&after](const SourceVersion& version) {
                          return version.key < after.key;
                        });
  if (repeats_entry || repeats_token || restarts)
    return bad_document("the listing's marker does not advance");
  page.next = std::move(next);
  return {};
}

}  // namespace

Result<SourcePage> parse_version_listing(std::string_view xml, const ListMarker& after) {
  pugi::xml_document document;
  PREDA_TRY(const pugi::xml_node root, load_document(document, xml, "ListVersionsResult"));
  PREDA_TRY(const bool is_truncated, parse_is_truncated(root));
  SourcePage page;
  PREDA_TRY(page.versions, parse_listed_versions(root, after));
  if (!is_truncated) return page;
  std::string token = root.child_value("NextKeyMarker");
  // Some servers encode the keys, but not the marker.
  const bool is_plain =
      token.empty() || (!page.versions.empty() && token == page.versions.back().key);
  if (!is_plain) {
    PREDA_TRY(token, decode_listed_key(token, has_encoded_keys(root)));
  }
  std::string version_id = root.child_value("NextVersionIdMarker");
  // Without a version, the next page would skip the older versions of the last key.
  if (version_id.empty() && !page.versions.empty()) version_id = page.versions.back().version_id;
  PREDA_CHECK(set_next_marker(page, after, std::move(token), std::move(version_id)));
  return page;
}

Result<SourcePage> parse_object_listing(std::string_view xml, const ListMarker& after) {
  pugi::xml_document document;
  PREDA_TRY(const pugi::xml_node root, load_document(document, xml, "ListBucketResult"));
  PREDA_TRY(const bool is_truncated, parse_is_truncated(root));
  SourcePage page;
  PREDA_TRY(page.versions, parse_listed_versions(root, after));
  if (!is_truncated) return page;
  PREDA_CHECK(set_next_marker(page, after, root.child_value("NextContinuationToken"), {}));
  return page;
}

Result<BucketPage> parse_bucket_listing(std::string_view xml) {
  pugi::xml_document document;
  PREDA_TRY(const pugi::xml_node root, load_document(document, xml, "ListAllMyBucketsResult"));
  BucketPage page{{}, root.child_value("ContinuationToken")};
  for (const pugi::xml_node bucket : root.child("Buckets").children("Bucket")) {
    if (page.names.emplace_back(bucket.child_value("Name")).empty())
      return bad_document("the list of buckets has an entry without a name");
  }
  return page;
}

Result<SourceTags> parse_source_tags(std::string_view xml) {
  pugi::xml_document document;
  PREDA_TRY(const pugi::xml_node root, load_document(document, xml, "Tagging"));
  SourceTags tags;
  for (const pugi::xml_node tag : root.child("TagSet").children("Tag")) {
    if (!tags.emplace(tag.child_value("Key"), tag.child_value("Value")).second)
      return bad_document("the tag set repeats a key");
  }
  return tags;
}

Result<PartPage> parse_part_page(std::string_view xml) {
  pugi::xml_document document;
  PREDA_TRY(const pugi::xml_node root, load_document(document, xml, "GetObjectAttributesResponse"));
  const pugi::xml_node list = root.child("ObjectParts");
  PartPage page{std::string{unquoted_etag(root.child_value("ETag"))},
                {},
                list.child("IsTruncated").text().as_bool()};
  for (const pugi::xml_node part : list.children("Part")) {
    const auto number = s3::parse_part_number(part.child_value("PartNumber"));
    const auto size_bytes = s3::parse_decimal(part.child_value("Size"));
    if (!number || !size_bytes) return bad_document("the list of parts has an invalid entry");
    page.parts.push_back({*number, 0, *size_bytes});
  }
  return page;
}

bool is_object_listing(std::string_view xml) {
  pugi::xml_document document;
  return load_document(document, xml, "ListBucketResult").has_value();
}

std::string_view unquoted_etag(std::string_view etag) {
  const bool is_quoted = etag.size() >= 2 && etag.starts_with('"') && etag.ends_with('"');
  return is_quoted ? etag.substr(1, etag.size() - 2) : etag;
}

}  // namespace predastore::copy::s3source
