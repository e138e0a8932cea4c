#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "model/limits.h"
#include "model/version.h"
#include "s3/conditions.h"
#include "s3/minio/leading_slashes.h"
#include "s3/operations/operations.h"
#include "s3/time_slice.h"
#include "s3/xml_requests.h"
#include "s3wire/names.h"
#include "s3wire/versioning.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {
namespace {

using Outcomes = std::vector<S3Result<meta::DeleteResult>>;  // by entry

S3Result<meta::VersionToDelete> permitted_delete(Permit& permit, const DeleteEntry& entry) {
  PREDA_CHECK(check_key(entry.key));
  PREDA_TRY(const std::string_view key, stored_key(permit.bucket(), entry.key));
  meta::VersionToDelete target{std::string{key}, entry.version_id};
  if (!entry.version_id.empty()) {
    PREDA_CHECK(check_version_id(entry.version_id));
  }
  PREDA_CHECK(permit.require_delete(key, entry.version_id, entry.etag));
  if (!entry.etag.empty()) target.precondition.if_match = std::string(unquoted_etag(entry.etag));
  target.bypasses_governance =
      !entry.version_id.empty() && permit.bypasses_governance(key, entry.version_id);
  return target;
}

void write_deleted(XmlWriter& xml, const DeleteEntry& entry, const meta::DeleteResult& result) {
  xml.open("Deleted").element("Key", entry.key);
  if (!entry.version_id.empty()) xml.element("VersionId", entry.version_id);
  if (result.is_delete_marker)
    xml.element("DeleteMarker", true).element("DeleteMarkerVersionId", result.version_id);
  xml.close();
}

// An error repeats only the start of an overlong key or version id. The result is still overlong,
// so it cannot be mistaken for a valid one.
std::string echo_of(std::string_view text, std::size_t bytes_max) {
  std::size_t end = bytes_max + 1;
  while (end < text.size() && (static_cast<unsigned char>(text[end]) & 0xc0U) == 0x80U) ++end;
  return std::string{text.substr(0, end)};
}

std::string delete_result_xml(const DeleteDocument& document, const Outcomes& outcomes) {
  XmlWriter xml;
  xml.open_root("DeleteResult");
  for (std::size_t i = 0; i < outcomes.size(); ++i) {
    const DeleteEntry& entry = document.entries[i];
    if (outcomes[i]) {
      if (!document.is_quiet) write_deleted(xml, entry, *outcomes[i]);
      continue;
    }
    xml.open("Error").element("Key", echo_of(entry.key, kKeyMaxBytes));
    if (!entry.version_id.empty())
      xml.element("VersionId", echo_of(entry.version_id, kVersionIdMaxBytes));
    xml.element("Code", outcomes[i].error().name())
        .element("Message", outcomes[i].error().text())
        .close();
  }
  xml.close();
  return std::move(xml).take();
}

// Explains the first denied key. Null if there is none.
std::shared_ptr<const Denial> denial_of_keys(const DeleteDocument& document,
                                             const Outcomes& outcomes) {
  const auto is_denied = [](const S3Result<meta::DeleteResult>& each) {
    return !each && each.error().code == S3Code::AccessDenied;
  };
  const auto first = std::ranges::find_if(outcomes, is_denied);
  if (first == outcomes.end()) return nullptr;
  const S3Error& error = first->error();
  Denial denial = error.denial != nullptr ? *error.denial : Denial{std::string{error.text()}};
  if (denial.reason.ends_with('.')) denial.reason.pop_back();
  const DeleteEntry& entry = document.entries[static_cast<std::size_t>(first - outcomes.begin())];
  denial.reason +=
      fmt::format(". Denied keys: {} of {}, starting with {}",
                  std::ranges::count_if(outcomes, is_denied), outcomes.size(), entry.key);
  return std::make_shared<const Denial>(std::move(denial));
}

Task<S3Result<Outcomes>> delete_entries(Call& call, const DeleteDocument& document) {
  Outcomes outcomes;
  std::vector<meta::VersionToDelete> permitted;
  TimeSlice slice{call.services.env.clock};  // policies can be expensive
  for (const DeleteEntry& entry : document.entries) {
    if (slice.is_over()) co_await slice.pause();
    S3Result<meta::VersionToDelete> target = permitted_delete(call.permit, entry);
    if (target) {
      permitted.push_back(*std::move(target));
      outcomes.emplace_back(meta::DeleteResult{});
    } else {
      outcomes.emplace_back(std::move(target).error());
    }
  }
  if (permitted.empty()) co_return outcomes;
  PREDA_CO_TRY(auto results, as_s3(co_await call.objects().metadata().delete_versions(
                                 call.bucket(), std::move(permitted), call.event_deadline())));
  auto next = results.begin();
  for (S3Result<meta::DeleteResult>& outcome : outcomes) {
    if (!outcome) continue;
    meta::DeleteResult& result = *next++;
    if (result.error)
      outcome = to_s3_error(*result.error, ErrorContext::write);
    else
      outcome = std::move(result);
  }
  co_return outcomes;
}

}  // namespace

Task<S3Result<Reply>> delete_objects(Call& call) {
  if (!call.request.has_integrity_header()) {
    co_return S3Error{S3Code::InvalidRequest,
                      "Missing required header for this request: Content-MD5 OR "
                      "x-amz-checksum-*"};
  }
  PREDA_CO_TRY(Buffer body, co_await read_document(call, kDeleteBodyMaxBytes));
  PREDA_CO_TRY(DeleteDocument document, parse_delete(body.text()));
  PREDA_CO_TRY(Outcomes outcomes, co_await delete_entries(call, document));
  for (std::size_t i = 0; i < outcomes.size(); ++i) {
    if (!outcomes[i]) continue;
    std::string key{*stored_key(call.permit.bucket(), document.entries[i].key)};
    call.also_done.push_back({"BATCH.DELETE.OBJECT", call.bucket(), std::move(key), std::nullopt,
                              outcomes[i]->version_id});
  }
  Reply reply = xml_reply(delete_result_xml(document, outcomes));
  reply.denial = denial_of_keys(document, outcomes);
  co_return reply;
}

}  // namespace predastore::s3
