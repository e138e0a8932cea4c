// Tags of buckets by S3 Control, which Terraform asks. See parse_control_address().
#include <utility>

#include "base/reason.h"
#include "s3/operations/operations.h"
#include "s3/xml_requests.h"
#include "s3wire/settings/settings.h"
#include "s3wire/tagging.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {
namespace {

constexpr int kTriesMax = 10;  // while others change settings of the same bucket

struct BucketTags {
  Tags tags;
  std::uint64_t changes = 0;
};

Task<S3Result<BucketTags>> find_tags(Call& call) {
  std::string name{kTaggingSetting};
  PREDA_CO_TRY(const meta::BucketDocument document,
               as_s3(co_await call.buckets().get_bucket_document(call.bucket(), std::move(name),
                                                                 call.deadline())));
  BucketTags found;
  found.changes = document.changes;
  if (document.value) {
    PREDA_CO_TRY(found.tags, parse_tagging_document(*document.value, kBucketTagsMax));
  }
  co_return found;
}

// Tags that are added (or get another value), and keys that are taken away.
Task<S3Result<Reply>> change_tags(Call& call, Tags added, std::vector<std::string> removed) {
  for (int i = 0; i < kTriesMax; ++i) {
    PREDA_CO_TRY(BucketTags found, co_await find_tags(call));
    for (const auto& [key, value] : added) found.tags.insert_or_assign(key, value);
    for (const std::string& key : removed) found.tags.erase(key);
    PREDA_CO_CHECK(check_tag_count(found.tags.size(), kBucketTagsMax));
    meta::BucketDocumentChange change;
    change.bucket = call.bucket();
    change.name = kTaggingSetting;
    if (!found.tags.empty()) change.value = tagging_xml(found.tags);
    change.expected_changes = found.changes;
    const Result<void> changed =
        co_await call.buckets().set_bucket_document(std::move(change), call.write_deadline());
    if (!changed && changed.error().code == ErrorCode::Conflict &&
        reason_of(changed) != Reason::bucket_standby)
      continue;
    if (!changed) co_return to_s3_error(changed.error());
    Reply reply;
    reply.status = 204;
    co_return reply;
  }
  co_return S3Code::OperationAborted;
}

}  // namespace

Task<S3Result<Reply>> list_tags_for_resource(Call& call) {
  PREDA_CO_TRY(const BucketTags found, co_await find_tags(call));
  XmlWriter xml;
  xml.open("ListTagsForResourceResult", kControlNamespace).open("Tags");
  for (const auto& [key, value] : found.tags)
    xml.open("Tag").element("Key", key).element("Value", value).close();
  xml.close().close();
  co_return xml_reply(std::move(xml).take());
}

Task<S3Result<Reply>> tag_resource(Call& call) {
  PREDA_CO_TRY(const Buffer document, co_await read_document(call, kSmallBodyMaxBytes));
  PREDA_CO_TRY(Tags tags, parse_tag_resource(document.text()));
  std::vector<std::string> removed;
  co_return co_await change_tags(call, std::move(tags), std::move(removed));
}

Task<S3Result<Reply>> untag_resource(Call& call) {
  std::vector<std::string> removed;
  for (const Query::Parameter& parameter : call.query.parameters()) {
    if (parameter.name == kTagKeysParameter) removed.push_back(parameter.value);
  }
  Tags added;
  co_return co_await change_tags(call, std::move(added), std::move(removed));
}

}  // namespace predastore::s3
