#include "s3/logging/access_record.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "base/host_port.h"
#include "s3/logging/redaction.h"
#include "s3wire/query.h"

namespace predastore::s3 {
namespace {

// Those whose name AWS does not make of the sub-resource.
constexpr auto kTypes = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"AbortMultipartUpload", "UPLOAD"},
    {"CompleteMultipartUpload", "UPLOAD"},
    {"CreateMultipartUpload", "UPLOADS"},
    {"DeleteObjects", "MULTI_OBJECT_DELETE"},
    {"DeleteBucketPolicy", "BUCKETPOLICY"},
    {"DeleteObjectTagging", "OBJECT_TAGGING"},
    {"GetBucketLogging", "LOGGING_STATUS"},
    {"GetBucketPolicy", "BUCKETPOLICY"},
    {"GetObjectTagging", "OBJECT_TAGGING"},
    {"ListObjectsV2", "BUCKET"},
    {"ListParts", "UPLOAD"},
    {"PostObject", "OBJECT"},
    {"PutBucketLogging", "LOGGING_STATUS"},
    {"PutBucketPolicy", "BUCKETPOLICY"},
    {"PutObjectTagging", "OBJECT_TAGGING"},
    {"UploadPart", "PART"},
});

// "requestPayment" and "object-lock" as REQUEST_PAYMENT and OBJECT_LOCK.
std::string in_capitals(std::string_view selector) {
  std::string out;
  for (const char c : selector) {
    const bool is_capital = c >= 'A' && c <= 'Z';
    if (is_capital) out.push_back('_');
    if (c == '-')
      out.push_back('_');
    else
      out.push_back(c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c);
  }
  return out;
}

// Printable ASCII without quotation marks and, where they would end it, spaces.
std::string escaped(std::string_view text, bool with_spaces) {
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_good = byte > 0x20 && byte < 0x7f && c != '"';
    if (is_good || (c == ' ' && with_spaces))
      out.push_back(c);
    else
      out += fmt::format("%{:02X}", byte);
  }
  return out;
}

std::string word(std::string_view text) { return text.empty() ? "-" : escaped(text, false); }
std::string in_quotes(std::string_view text) {
  return '"' + (text.empty() ? "-" : escaped(text, true)) + '"';
}

// [06/Feb/2019:00:00:38 +0000]
std::string log_time(WallTime time) {
  constexpr std::array<const char*, 12> kMonths{"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                                "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  const auto days = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date{days};
  const std::chrono::hh_mm_ss clock{std::chrono::floor<std::chrono::seconds>(time - days)};
  return fmt::format("[{:02}/{}/{:04}:{:02}:{:02}:{:02} +0000]", unsigned{date.day()},
                     kMonths[unsigned{date.month()} - 1], int{date.year()}, clock.hours().count(),
                     clock.minutes().count(), clock.seconds().count());
}

// How the request was signed.
void note_signature(const http::RequestHead& head, AccessRecord& record) {
  const std::string_view authorization = head.headers.get("authorization");
  const std::string_view query = head.query();
  const bool is_in_query = authorization.empty();
  if (authorization.starts_with("AWS4-") || query.find("X-Amz-Signature=") != query.npos)
    record.signature = "SigV4";
  else if (authorization.starts_with("AWS ") || query.find("Signature=") != query.npos)
    record.signature = "SigV2";
  else
    return;
  record.authentication = is_in_query ? "QueryString" : "AuthHeader";
}

}  // namespace

std::string access_line(const AccessRecord& record) {
  const std::string key = encode_uri(record.key, true);
  const std::string size =
      record.object_bytes ? std::to_string(*record.object_bytes) : std::string{"-"};
  const std::string sent = record.bytes_sent > 0 ? std::to_string(record.bytes_sent) : "-";
  std::string line = fmt::format(
      "{} {} {} {} {} {} {} {} {} {} {} ", word(record.owner), word(record.bucket),
      log_time(record.received), word(host_part(record.remote_address)), word(record.requester),
      word(record.request_id), word(record.operation), word(key), in_quotes(record.request_line),
      record.status, word(record.error_code));
  // Not measured: the time from the last byte of the request to the first of the answer.
  line +=
      fmt::format("{} {} {} - {} {} {} {} ", sent, size, record.total_ms, in_quotes(record.referer),
                  in_quotes(record.user_agent), word(record.version_id), word(record.host_id));
  // The access point and aclRequired are not reported.
  line += fmt::format("{} {} {} {} {} - - {}\n", word(record.signature), word(record.tls_cipher),
                      word(record.authentication), word(record.host), word(record.tls_version),
                      word(record.region));
  return line;
}

std::string logged_operation(std::string_view name, std::string_view method, Level level) {
  if (name == "CopyObject") return "REST.COPY.OBJECT";
  if (name == "UploadPartCopy") return "REST.COPY.PART";
  if (name == "Website") return fmt::format("WEBSITE.{}.OBJECT", method);
  if (name.starts_with("Preflight")) return "REST.OPTIONS.PREFLIGHT";
  std::string type = level == Level::object ? "OBJECT" : "BUCKET";
  const auto special =
      std::ranges::find(kTypes, name, &std::pair<std::string_view, std::string_view>::first);
  const auto table = operation_table();
  const auto info = std::ranges::find(table, name, &OperationInfo::name);
  if (special != kTypes.end())
    type = special->second;
  else if (info != table.end() && !info->selector.empty())
    type = in_capitals(info->selector);
  return fmt::format("REST.{}.{}", method, type);
}

AccessRecord record_of(const http::Exchange& exchange) {
  const http::RequestHead& head = exchange.request();
  AccessRecord record;
  record.remote_address = exchange.remote_address();
  record.request_line = head.method + " " + redact_credentials(head.target) + " HTTP/1." +
                        std::to_string(head.version_minor);
  record.referer = redact_credentials(head.headers.get("referer"));
  record.user_agent = head.headers.get("user-agent");
  record.host = head.headers.get("host");
  note_signature(head, record);
  http::TlsSession tls = exchange.tls_session();
  record.tls_version = std::move(tls.version);
  record.tls_cipher = std::move(tls.cipher);
  return record;
}

}  // namespace predastore::s3
