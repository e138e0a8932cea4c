#include "s3wire/versioning.h"

#include <algorithm>
#include <array>
#include <utility>

#include "s3wire/dates.h"
#include "s3wire/settings/schema.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {
namespace {

// AWS's documentation spells MfaDelete in both ways. The exclusions are an extension of MinIO.
constexpr auto kExcludedPrefix = std::to_array<ElementRule>({{"Prefix"}});
constexpr auto kVersioningElements =
    std::to_array<ElementRule>({{"Status"},
                                {"MfaDelete"},
                                {"MFADelete"},
                                {"ExcludeFolders"},
                                {"ExcludedPrefixes", 0, ElementRule::kAny, kExcludedPrefix}});
constexpr ElementRule kVersioningDocument{"VersioningConfiguration", 1, 1, kVersioningElements};

}  // namespace

S3Result<Versioning> parse_versioning(std::string_view document) {
  if (document.empty()) return S3Code::MissingRequestBodyError;
  PREDA_TRY(const Element root, parse_by(kVersioningDocument, document));
  for (const Element& element : root.children) {
    if (element.name == "Status") continue;
    const bool is_mfa = !element.name.starts_with("Exclude");
    if (is_mfa && element.text == "Disabled") continue;
    if (is_mfa && element.text != "Enabled")
      return malformed_xml(element.name + " must be Enabled or Disabled");
    return S3Error{S3Code::NotImplemented, element.name + " is not supported."}.with("Header",
                                                                                     element.name);
  }
  const Element* status = root.find("Status");
  if (status == nullptr) return S3Code::IllegalVersioningConfigurationException;
  if (status->text == "Enabled") return Versioning::enabled;
  if (status->text == "Suspended") return Versioning::suspended;
  return malformed_xml("Status must be Enabled or Suspended");
}

std::string versioning_xml(Versioning versioning) {
  XmlWriter xml;
  xml.open_root(kVersioningDocument.name);
  if (versioning != Versioning::never_enabled)
    xml.element("Status", versioning == Versioning::enabled ? "Enabled" : "Suspended");
  xml.close();
  return std::move(xml).take();
}

bool sets_mfa_delete(std::string_view document) {
  const auto root = parse_by(kVersioningDocument, document);
  return root && (root->find("MfaDelete") != nullptr || root->find("MFADelete") != nullptr);
}

std::string versioning_xml_with_mfa_delete(Versioning versioning) {
  std::string xml = versioning_xml(versioning);
  if (versioning != Versioning::never_enabled)
    xml.insert(xml.rfind("</"), "<MfaDelete>Disabled</MfaDelete>");
  return xml;
}

S3Result<void> check_version_id(std::string_view version_id) {
  if (version_id.empty())
    return invalid_argument("Version id cannot be the empty string", "versionId", "");
  // Responses repeat the id in a header.
  const auto is_visible = [](char c) { return c > ' ' && c < '\x7f'; };
  if (version_id.size() <= kVersionIdMaxBytes && std::ranges::all_of(version_id, is_visible))
    return {};
  return invalid_argument("Invalid version id specified", "versionId",
                          version_id.substr(0, kVersionIdMaxBytes));
}

void add_version_header(http::Headers& headers, const ObjectRecord& record) {
  if (!record.version_id.empty()) headers.add(kVersionIdHeader, record.version_id);
}

void add_delete_marker_headers(http::Headers& headers, const S3Error& error) {
  if (!error.delete_marker) return;
  headers.add(kDeleteMarkerHeader, "true");
  headers.add(kVersionIdHeader, error.delete_marker->version_id);
  if (error.code == S3Code::MethodNotAllowed)
    headers.add("Last-Modified", http_date(error.delete_marker->last_modified_ms));
}

}  // namespace predastore::s3
