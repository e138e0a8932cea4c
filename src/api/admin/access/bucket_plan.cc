#include "admin/access/bucket_plan.h"

#include <fmt/format.h>

#include <algorithm>

#include "access/policy/json_tree.h"
#include "access/policy/parse.h"

namespace predastore::admin {
namespace {

using access::policy::JsonNode;

constexpr std::string_view kPublicSid = "PredastorePublicRead";

// Adds or removes the public statement, and keeps all others. An empty text is no policy.
Result<std::string> with_public_read(const std::string& text, const std::string& bucket,
                                     bool is_public) {
  PREDA_TRY(JsonNode root,
            access::policy::parse_json_tree(
                text.empty() ? R"({"Version": "2012-10-17", "Statement": []})" : text));
  const auto list =
      std::ranges::find(root.children, std::string_view{"Statement"}, &JsonNode::name);
  if (list == root.children.end()) return root.at.error("the bucket policy has no Statement");
  if (list->type == JsonNode::Type::object) list->children = {*list};
  list->type = JsonNode::Type::array;
  const auto removed = std::erase_if(list->children, [](const JsonNode& statement) {
    const JsonNode* sid = statement.find("Sid");
    return sid != nullptr && sid->text == kPublicSid;
  });
  if ((removed > 0) == is_public) return text;
  if (is_public) {
    PREDA_TRY(JsonNode statement,
              access::policy::parse_json_tree(
                  fmt::format(R"({{"Sid": "{}", "Effect": "Allow", "Principal": "*", )"
                              R"("Action": "s3:GetObject", "Resource": "arn:aws:s3:::{}/*"}})",
                              kPublicSid, bucket)));
    list->children.push_back(std::move(statement));
  }
  return list->children.empty() ? std::string{} : access::policy::json_text(root);
}

Result<bool> is_public_policy(const std::string& text) {
  if (text.empty()) return false;
  PREDA_TRY(const auto compiled,
            access::policy::parse_policy(text, {access::policy::PolicyKind::bucket}));
  return compiled->is_public();
}

// A declared policy that is public already defines what everyone may do.
Result<std::string> declared_policy(const access::AccessState& state, access::BucketAccess bucket,
                                    std::string text, std::optional<bool> is_public) {
  PREDA_TRY(const bool has_public_grant, is_public_policy(text));
  if (has_public_grant && is_public != true)
    return make_error(
        ErrorCode::InvalidArgument,
        "the policy grants public access. Declare the bucket as public to allow that");
  if (is_public == true && !has_public_grant) {
    PREDA_TRY(text, with_public_read(text, bucket.name, true));
  }
  if (text.empty()) return text;
  bucket.block = {};
  return access::encode_bucket_policy(text, bucket, state);
}

// Keeps the stored principal ids, so that a new user with an old name inherits nothing.
Result<std::string> edited_policy(const access::BucketAccess& bucket, const std::string& document,
                                  bool is_public) {
  if (is_public && bucket.block.restricts_buckets) {
    PREDA_TRY(const std::string others, with_public_read(bucket.policy_text, bucket.name, false));
    PREDA_TRY(const bool has_blocked_grant, is_public_policy(others));
    if (has_blocked_grant)
      return make_error(
          ErrorCode::InvalidArgument,
          "its policy has other public statements, which would take effect too. Remove them first");
  }
  PREDA_TRY(std::string text, with_public_read(bucket.policy_text, bucket.name, is_public));
  if (text.empty()) return text;
  PREDA_CHECK(is_public_policy(text));  // the size limit
  if (document.empty()) return "\n" + text;
  return document.substr(0, document.size() - bucket.policy_text.size()) + text;
}

std::string block_without_policy_flags(const access::PublicAccessBlock& block) {
  return fmt::format(
      "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
      "<PublicAccessBlockConfiguration xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">"
      "<BlockPublicAcls>{}</BlockPublicAcls><IgnorePublicAcls>{}</IgnorePublicAcls>"
      "<BlockPublicPolicy>false</BlockPublicPolicy>"
      "<RestrictPublicBuckets>false</RestrictPublicBuckets></PublicAccessBlockConfiguration>",
      block.blocks_acls, block.ignores_acls);
}

bool blocks_public_policies(const access::PublicAccessBlock& block) {
  return block.blocks_policy || block.restricts_buckets;
}

}  // namespace

Result<std::vector<meta::BucketDocumentChange>> plan_bucket_access(
    const access::AccessState& state, const meta::BucketWithDocuments& stored,
    const api::BucketSettings& settings) {
  access::BucketAccess bucket{.name = stored.bucket.name, .owner = stored.bucket.owner};
  for (const auto& [name, value] : stored.documents) bucket.set_document(name, value);
  const access::BucketAccess unblocked{.owner = bucket.owner, .block = {}};
  if (settings.is_public == true && blocks_public_policies(unblocked.effective_block(state)))
    return make_error(
        ErrorCode::InvalidArgument,
        "its account blocks public access. Run `aws s3control delete-public-access-block` first");

  const std::string before =
      bucket.bucket_policy ? stored.documents.at(access::kPolicyDocument) : "";
  std::string after = before;
  if (settings.policy) {
    PREDA_TRY(after, declared_policy(state, bucket, *settings.policy, settings.is_public));
  } else if (settings.is_public.has_value()) {
    PREDA_TRY(after, edited_policy(bucket, before, *settings.is_public));
  }

  std::vector<meta::BucketDocumentChange> writes;
  const auto add = [&](const char* name, const std::string& value) {
    writes.push_back({bucket.name, name, std::nullopt, stored.changes + writes.size()});
    if (!value.empty()) writes.back().value = value;
  };
  // Without this document, all public access is blocked.
  if (settings.is_public == false && stored.documents.contains(access::kPublicAccessDocument))
    add(access::kPublicAccessDocument, "");
  if (after != before) add(access::kPolicyDocument, after);
  if (settings.is_public == true && blocks_public_policies(bucket.block))
    add(access::kPublicAccessDocument, block_without_policy_flags(bucket.block));
  return writes;
}

bool is_bucket_public(const access::AccessState& state, const access::BucketAccess& bucket) {
  const access::PublicAccessBlock block = bucket.effective_block(state);
  return (bucket.is_policy_public && !block.restricts_buckets) ||
         (bucket.has_acls() && bucket.acl && bucket.acl->is_public() && !block.ignores_acls);
}

}  // namespace predastore::admin
