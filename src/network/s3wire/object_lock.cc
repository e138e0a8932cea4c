#include "s3wire/object_lock.h"

#include <array>
#include <optional>
#include <utility>

#include "s3wire/dates.h"
#include "s3wire/range.h"
#include "s3wire/settings/schema.h"
#include "s3wire/xml_reader.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {
namespace {

constexpr auto kPeriodElements = std::to_array<ElementRule>({{"Mode", 1, 1}, {"Days"}, {"Years"}});
constexpr auto kLockRuleElements =
    std::to_array<ElementRule>({{"DefaultRetention", 1, 1, kPeriodElements}});
constexpr auto kLockElements =
    std::to_array<ElementRule>({{"ObjectLockEnabled", 1, 1}, {"Rule", 0, 1, kLockRuleElements}});
constexpr ElementRule kLockDocument{"ObjectLockConfiguration", 1, 1, kLockElements};

constexpr auto kRetentionElements = std::to_array<ElementRule>({{"Mode"}, {"RetainUntilDate"}});
constexpr ElementRule kRetentionDocument{"Retention", 1, 1, kRetentionElements};

constexpr auto kLegalHoldElements = std::to_array<ElementRule>({{"Status", 1, 1}});
constexpr ElementRule kLegalHoldDocument{"LegalHold", 1, 1, kLegalHoldElements};

std::optional<RetentionMode> retention_mode_named(std::string_view name) {
  for (const RetentionMode mode : {RetentionMode::governance, RetentionMode::compliance}) {
    if (name == retention_mode_name(mode)) return mode;
  }
  return std::nullopt;
}

std::optional<LegalHold> legal_hold_named(std::string_view name) {
  for (const LegalHold hold : {LegalHold::on, LegalHold::off}) {
    if (name == legal_hold_name(hold)) return hold;
  }
  return std::nullopt;
}

S3Result<Element> parse_lock_document(ElementRule rule, std::string_view document) {
  using Event = XmlReader::Event;
  if (document.empty()) return S3Code::MissingRequestBodyError;
  XmlReader reader{document};
  for (Event event = reader.next(); event == Event::start || event == Event::end;
       event = reader.next()) {
    if (reader.name().find("EventHold") != std::string::npos) {
      return S3Error{S3Code::NotImplemented, "Event holds are not supported."}.with("Header",
                                                                                    reader.name());
    }
  }
  return parse_by(rule, document);
}

S3Result<std::uint32_t> parse_retention_period(std::string_view text, std::uint32_t max) {
  const bool is_negative = text.starts_with('-');
  const std::optional<std::uint64_t> number = parse_decimal(text.substr(is_negative ? 1 : 0));
  if (!number) return malformed_xml("Days or Years must be an integer");
  if (is_negative || *number == 0 || *number > max) return S3Code::InvalidRetentionPeriod;
  return static_cast<std::uint32_t>(*number);
}

S3Result<Retention> parse_retention_headers(const http::Headers& headers) {
  const std::string* mode_text = headers.find(kLockModeHeader);
  const std::string* date_text = headers.find(kRetainUntilHeader);
  if (mode_text == nullptr && date_text == nullptr) return Retention{};
  if (mode_text == nullptr || date_text == nullptr) {
    return invalid_argument(
        "x-amz-object-lock-retain-until-date and x-amz-object-lock-mode must both be supplied",
        mode_text == nullptr ? kLockModeHeader : kRetainUntilHeader, "");
  }
  const std::optional<RetentionMode> mode = retention_mode_named(*mode_text);
  if (!mode) return invalid_argument("Unknown wormMode directive.", kLockModeHeader, *mode_text);
  const std::optional<std::int64_t> until_ms = parse_timestamp_ms(*date_text);
  if (!until_ms) {
    return invalid_argument("The retain until date must be provided in ISO 8601 format",
                            kRetainUntilHeader, *date_text);
  }
  return Retention{*mode, *until_ms};
}

}  // namespace

std::string_view retention_mode_name(RetentionMode mode) {
  if (mode == RetentionMode::none) return {};
  return mode == RetentionMode::governance ? "GOVERNANCE" : "COMPLIANCE";
}

std::string_view legal_hold_name(LegalHold hold) {
  if (hold == LegalHold::unset) return {};
  return hold == LegalHold::on ? "ON" : "OFF";
}

S3Result<ObjectLock> parse_lock_headers(const http::Headers& headers) {
  ObjectLock lock;
  PREDA_TRY(lock.retention, parse_retention_headers(headers));
  if (const std::string* text = headers.find(kLegalHoldHeader)) {
    const std::optional<LegalHold> hold = legal_hold_named(*text);
    if (!hold)
      return invalid_argument("Legal Hold must be either of 'ON' or 'OFF'", kLegalHoldHeader,
                              *text);
    lock.legal_hold = *hold;
  }
  return lock;
}

S3Result<bool> parse_bucket_lock_header(const http::Headers& headers) {
  const std::string* text = headers.find(kBucketLockHeader);
  if (text == nullptr || http::equal_ignoring_case(*text, "false")) return false;
  if (http::equal_ignoring_case(*text, "true")) return true;
  return invalid_argument("The value must be true or false.", kBucketLockHeader, *text);
}

bool requests_governance_bypass(const http::Headers& headers) {
  return http::equal_ignoring_case(headers.get("x-amz-bypass-governance-retention"), "true");
}

void add_retention_headers(http::Headers& headers, const Retention& retention) {
  headers.add(kLockModeHeader, std::string(retention_mode_name(retention.mode)));
  headers.add(kRetainUntilHeader, iso8601(retention.until_ms));
}

S3Result<DefaultRetention> parse_lock_configuration(std::string_view document) {
  PREDA_TRY(const Element root, parse_lock_document(kLockDocument, document));
  if (root.text_of("ObjectLockEnabled") != "Enabled")
    return malformed_xml("ObjectLockEnabled must be Enabled");
  DefaultRetention retention;
  const Element* rule = root.find("Rule");
  if (rule == nullptr) return retention;
  const Element& period = rule->children.front();
  const std::optional<RetentionMode> mode = retention_mode_named(period.text_of("Mode"));
  const bool has_days = period.find("Days") != nullptr;
  if (!mode) return malformed_xml("Mode must be GOVERNANCE or COMPLIANCE");
  if (has_days == (period.find("Years") != nullptr))
    return malformed_xml("DefaultRetention must contain either Days or Years");
  retention.mode = *mode;
  if (has_days) {
    PREDA_TRY(retention.days, parse_retention_period(period.text_of("Days"), kRetentionDaysMax));
  } else {
    PREDA_TRY(retention.years, parse_retention_period(period.text_of("Years"), kRetentionYearsMax));
  }
  return retention;
}

S3Result<Retention> parse_retention(std::string_view document) {
  PREDA_TRY(const Element root, parse_lock_document(kRetentionDocument, document));
  if (root.children.empty()) return Retention{};
  const std::optional<RetentionMode> mode = retention_mode_named(root.text_of("Mode"));
  const std::optional<std::int64_t> until_ms = parse_timestamp_ms(root.text_of("RetainUntilDate"));
  if (!mode) return malformed_xml("Mode must be GOVERNANCE or COMPLIANCE");
  if (!until_ms)
    return malformed_xml("RetainUntilDate must be a time such as 2030-01-31T00:00:00Z");
  return Retention{*mode, *until_ms};
}

S3Result<LegalHold> parse_legal_hold(std::string_view document) {
  PREDA_TRY(const Element root, parse_lock_document(kLegalHoldDocument, document));
  const std::optional<LegalHold> hold = legal_hold_named(root.text_of("Status"));
  if (!hold) return malformed_xml("Status must be ON or OFF");
  return *hold;
}

std::string lock_configuration_xml(const DefaultRetention& retention) {
  XmlWriter xml;
  xml.open_root(kLockDocument.name).element("ObjectLockEnabled", "Enabled");
  if (retention.mode != RetentionMode::none) {
    xml.open("Rule").open("DefaultRetention").element("Mode", retention_mode_name(retention.mode));
    if (retention.days > 0) xml.element("Days", std::uint64_t{retention.days});
    if (retention.years > 0) xml.element("Years", std::uint64_t{retention.years});
    xml.close().close();
  }
  xml.close();
  return std::move(xml).take();
}

std::string retention_xml(const Retention& retention) {
  XmlWriter xml;
  xml.open_root(kRetentionDocument.name);
  if (retention.mode != RetentionMode::none) {
    xml.element("Mode", retention_mode_name(retention.mode))
        .element("RetainUntilDate", iso8601(retention.until_ms));
  }
  xml.close();
  return std::move(xml).take();
}

std::string legal_hold_xml(LegalHold hold) {
  XmlWriter xml;
  xml.open_root(kLegalHoldDocument.name).element("Status", legal_hold_name(hold)).close();
  return std::move(xml).take();
}

}  // namespace predastore::s3
