#include "s3/minio/listed_metadata.h"

#include <utility>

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

}  // namespace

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

}  // namespace predastore::s3
