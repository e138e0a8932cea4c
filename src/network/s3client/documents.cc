#include "s3client/documents.h"

#include <pugixml.hpp>
#include <sstream>

namespace predastore::s3client {
namespace {

constexpr std::size_t kErrorTextMaxBytes = 300;

pugi::xml_node load_root(pugi::xml_document& document, std::string_view xml, const char* name) {
  constexpr unsigned kOptions = pugi::parse_default | pugi::parse_ws_pcdata_single;
  if (!document.load_buffer(xml.data(), xml.size(), kOptions, pugi::encoding_utf8)) return {};
  return document.child(name);
}

Error unexpected_document(const std::string& name) {
  return make_error(ErrorCode::Unsupported, "the response is not a valid " + name +
                                                ". Check that the endpoint is an S3 service");
}

Result<std::string> required_field(std::string_view xml, const char* root, const char* field) {
  pugi::xml_document document;
  std::string value = load_root(document, xml, root).child_value(field);
  if (value.empty()) return unexpected_document(root);
  return value;
}

}  // namespace

std::string printable(std::string_view text) {
  std::string safe{text.substr(0, kErrorTextMaxBytes)};
  for (char& c : safe) {
    if (c < ' ' || c > '~') c = '?';
  }
  return safe;
}

Result<ListPage> parse_list_page(std::string_view xml) {
  pugi::xml_document document;
  const pugi::xml_node root = load_root(document, xml, "ListBucketResult");
  if (root.empty()) return unexpected_document("ListBucketResult");
  ListPage page;
  for (const pugi::xml_node entry : root.children("Contents")) {
    ListedObject& object = page.objects.emplace_back();
    object.key = entry.child_value("Key");
    if (!entry.child("Size").empty()) object.size_bytes = entry.child("Size").text().as_ullong();
  }
  if (!root.child("IsTruncated").text().as_bool()) return page;
  page.next_token = root.child_value("NextContinuationToken");
  if (page.next_token.empty())
    return make_error(ErrorCode::Unsupported,
                      "the listing is truncated but has no continuation token. The endpoint must "
                      "support ListObjectsV2");
  return page;
}

std::optional<ServiceError> parse_service_error(std::string_view xml) {
  pugi::xml_document document;
  const pugi::xml_node root = load_root(document, xml, "Error");
  if (root.empty()) return std::nullopt;
  return ServiceError{printable(root.child_value("Code")), printable(root.child_value("Message")),
                      printable(root.child_value("Region"))};
}

Result<std::string> parse_upload_id(std::string_view xml) {
  return required_field(xml, "InitiateMultipartUploadResult", "UploadId");
}

Result<std::string> parse_completed_etag(std::string_view xml) {
  return required_field(xml, "CompleteMultipartUploadResult", "ETag");
}

std::string completion_document(const std::vector<std::string>& part_etags) {
  pugi::xml_document document;
  pugi::xml_node root = document.append_child("CompleteMultipartUpload");
  root.append_attribute("xmlns").set_value("http://s3.amazonaws.com/doc/2006-03-01/");
  unsigned number = 0;
  for (const std::string& etag : part_etags) {
    pugi::xml_node part = root.append_child("Part");
    part.append_child("PartNumber").text().set(++number);
    part.append_child("ETag").text().set(etag.c_str());
  }
  std::ostringstream out;
  document.save(out, "", pugi::format_raw | pugi::format_no_declaration);
  return out.str();
}

}  // namespace predastore::s3client
