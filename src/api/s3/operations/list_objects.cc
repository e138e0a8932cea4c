#include <fmt/format.h>

#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "s3/authorization/permit.h"
#include "s3/listing.h"
#include "s3/operations/operations.h"
#include "s3/time_slice.h"
#include "s3wire/version_digest.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {
namespace {

// Clients look up "X-Amz-Meta-My-Name" for the stored name "my-name".
std::string metadata_element_name(std::string_view name) {
  std::string element = "X-Amz-Meta-";
  for (const char c : name) {
    const bool is_initial = element.back() == '-' && c >= 'a' && c <= 'z';
    element += is_initial ? static_cast<char>(c - 'a' + 'A') : c;
  }
  return element;
}

void write_user_metadata(XmlWriter& xml, const ObjectRecord& record) {
  xml.open("UserMetadata");
  if (!record.headers.contains("content-type")) xml.element("content-type", "binary/octet-stream");
  for (const char* name : {"cache-control", "content-disposition", "content-encoding",
                           "content-language", "content-type", "expires"}) {
    if (const auto found = record.headers.find(name); found != record.headers.end())
      xml.element(name, found->second);
  }
  for (const auto& [name, value] : record.user_metadata) {
    constexpr std::string_view kXmlNameCharacters = "abcdefghijklmnopqrstuvwxyz0123456789-_.";
    if (name.find_first_not_of(kXmlNameCharacters) == std::string::npos)
      xml.element(metadata_element_name(name), value);
  }
  xml.close();
}

// The elements UserMetadata and UserTags of one entry in a listing with metadata=true. They show
// only what HeadObject and GetObjectTagging would return to the caller.
std::string listed_metadata_xml(Permit& permit, std::string_view key, const ObjectRecord& record,
                                std::string_view version) {
  if (record.is_delete_marker) return {};
  XmlWriter xml;
  const std::size_t declaration_bytes = xml.size();
  const EncryptionMode mode = record.encryption.mode;
  const bool needs_key =
      mode == EncryptionMode::sse_c ||
      (mode == EncryptionMode::sse_kms && permit.request().authenticated.signer().is_anonymous());
  if (!needs_key && permit.may_read_listed("s3:GetObject", key, record, version))
    write_user_metadata(xml, record);
  const auto tags = record.headers.find(kTaggingHeader);
  if (tags != record.headers.end() &&
      permit.may_read_listed("s3:GetObjectTagging", key, record, version))
    xml.element("UserTags", tags->second);
  return std::move(xml).take().substr(declaration_bytes);
}

bool lists_metadata(const Call& call) { return call.query.get("metadata") == "true"; }

std::uint64_t listing_memory_bytes(const Call& call, std::uint32_t entries) {
  return page_memory_bytes(entries) * (lists_metadata(call) ? 3 : 1);
}

template <class Entry>
Task<std::vector<std::string>> describe_entries(Call& call, const std::vector<Entry>& entries) {
  std::vector<std::string> details;
  TimeSlice slice{call.services.env.clock};
  for (const Entry& entry : entries) {
    if (slice.is_over()) co_await slice.pause();
    std::string version;
    if constexpr (std::is_same_v<Entry, meta::ListedVersion>)
      version = entry.record.version_selector();
    details.push_back(listed_metadata_xml(call.permit, entry.key, entry.record, version));
  }
  co_return details;
}

Task<std::vector<std::string>> digest_entries(Call& call, const meta::VersionPage& page) {
  std::vector<std::string> details;
  TimeSlice slice{call.services.env.clock};
  for (const meta::ListedVersion& each : page.versions) {
    if (slice.is_over()) co_await slice.pause();
    details.push_back(
        fmt::format("<{0}>{1}</{0}>", origin::kDigestElement, origin::version_digest(each.record)));
  }
  co_return details;
}

Task<S3Result<meta::ListPage>> read_page(Call& call, meta::ListQuery query) {
  if (query.max_entries == 0) {
    // Nothing is asked for but whether the bucket is there.
    PREDA_CO_CHECK(co_await find_bucket(call));
    co_return meta::ListPage{};
  }
  PREDA_CO_CHECK(co_await call.reserve(listing_memory_bytes(call, query.max_entries)));
  PREDA_CO_TRY(meta::ListPage page,
               as_s3(co_await call.objects().list(std::move(query), call.deadline())));
  if (!page.objects.empty()) {
    PREDA_CO_CHECK(call.permit.confirm(page.objects.front().record.incarnation));
  }
  co_return page;
}

}  // namespace

Task<S3Result<Reply>> list_objects(Call& call) {
  const bool is_v2 = call.operation.name == "ListObjectsV2";
  PREDA_CO_TRY(ObjectListing listing, parse_object_listing(call.bucket(), call.query, is_v2));
  // This SDK cannot parse a reference to a control character, and `s5cmd sync --delete` treats the
  // failed listing as an empty source. V1 needs exact names, because they are its markers.
  listing.is_strict_xml = is_v2 && call.headers().get("user-agent").starts_with("aws-sdk-go/");
  PREDA_CO_TRY(const meta::ListPage page, co_await read_page(call, listing.query()));
  if (lists_metadata(call)) listing.entry_details = co_await describe_entries(call, page.objects);
  Reply reply = xml_reply(object_listing_xml(listing, page, call.permit.owners()));
  reply.headers.add("x-amz-bucket-region", call.region);
  co_return reply;
}

Task<S3Result<Reply>> list_object_versions(Call& call) {
  PREDA_CO_TRY(VersionListing listing, parse_version_listing(call.bucket(), call.query));
  meta::VersionQuery query = listing.query();
  meta::VersionPage page;
  if (query.max_entries > 0) {
    PREDA_CO_CHECK(co_await call.reserve(listing_memory_bytes(call, query.max_entries)));
    PREDA_CO_TRY(page, as_s3(co_await call.objects().metadata().list_versions(std::move(query),
                                                                              call.deadline())));
  } else {
    PREDA_CO_CHECK(co_await find_bucket(call));
  }
  if (!page.versions.empty()) {
    PREDA_CO_CHECK(call.permit.confirm(page.versions.front().record.incarnation));
  }
  if (lists_metadata(call)) {
    listing.objects.entry_details = co_await describe_entries(call, page.versions);
  } else if (call.permit.identity().is_standby_key) {
    listing.objects.entry_details = co_await digest_entries(call, page);
  }
  co_return xml_reply(version_listing_xml(listing, page, call.permit.owners()));
}

}  // namespace predastore::s3
