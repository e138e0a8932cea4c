// The bucket policy, the ACL, the ownership controls and the public access block, which together
// decide who has access.
#include <fmt/format.h>

#include <set>
#include <utility>

#include "access/bucket/acl_syntax.h"
#include "access/bucket/bucket_access.h"
#include "access/bucket/decide.h"
#include "copy/settings/foreign_policy.h"
#include "copy/settings/translation.h"
#include "s3wire/settings/settings.h"

namespace predastore::copy {
namespace {

// Replaces a policy whose Deny statements cannot be stored. The root user can change it.
constexpr std::string_view kDenyAllPolicy =
    R"({"Statement":{"Effect":"Deny","Principal":"*","Action":"s3:*","Resource":"*"}})";

// The least that a public policy needs.
constexpr std::string_view kBlockForPublicPolicy =
    "<PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls>"
    "<IgnorePublicAcls>true</IgnorePublicAcls></PublicAccessBlockConfiguration>";

// Garage has no ACLs. It reports the permissions of the requesting key, without an owner.
bool is_placeholder_acl(const std::string* document) {
  if (document == nullptr) return false;
  const std::optional<s3::Element> root = parse_xml_tree(*document);
  const s3::Element* list = root ? root->find("AccessControlList") : nullptr;
  if (list == nullptr || root->find("Owner") != nullptr) return false;
  std::set<std::string_view> ids;
  for (const s3::Element& grant : list->children) {
    const s3::Element* grantee = grant.find("Grantee");
    if (grantee == nullptr || grantee->text_of("ID").empty()) return false;
    ids.insert(grantee->text_of("ID"));
  }
  return ids.size() == 1;
}

// SeaweedFS sends an empty value for a bucket without ownership controls.
bool is_placeholder_ownership(const std::string* document) {
  if (document == nullptr) return false;
  const std::optional<s3::Element> root = parse_xml_tree(*document);
  const s3::Element* rule = root ? root->find("Rule") : nullptr;
  return rule != nullptr && rule->text_of("ObjectOwnership").empty();
}

class AccessSettingsTranslator {
 public:
  explicit AccessSettingsTranslator(SettingsTranslation& translation)
      : translation_(translation),
        identities_(*translation.identities),
        documents_(translation.result.documents),
        bucket_{.name = translation.bucket, .owner = translation.owner, .block = {}},
        account_block_(bucket_.effective_block(identities_)) {}

  // MinIO has neither ACLs nor a block, so both stay as in a new bucket as far as possible.
  void translate_minio() {
    for (auto& [name, value] : access::new_bucket_documents(identities_))
      documents_[name] = std::move(value);
    if (is_unreadable(access::kPolicyDocument))
      translation_.result.unreadable.insert(access::kPublicAccessDocument);
    const bool is_public = translate_policy();
    keep_objects_readable_anonymously();
    if (!is_public || documents_.contains(access::kPublicAccessDocument)) return;
    documents_[access::kPublicAccessDocument] =
        s3::setting_named(access::kPublicAccessDocument).check(kBlockForPublicPolicy, {}).value();
    translation_.note(access::kPublicAccessDocument,
                      "BlockPublicPolicy and RestrictPublicBuckets are turned off, because the "
                      "policy allows anonymous access");
  }

  void translate_other() {
    // Otherwise ACLs stay disabled: one that the source has ignored must not publish an object.
    const bool has_acl = !is_placeholder_acl(translation_.response(access::kAclDocument));
    if (has_acl && !is_placeholder_ownership(translation_.response(access::kOwnershipDocument)))
      copy_with_default(access::kOwnershipDocument);
    copy_with_default(access::kPublicAccessDocument);
    if (documents_.contains(access::kOwnershipDocument)) {
      bucket_.set_document(access::kOwnershipDocument, documents_[access::kOwnershipDocument]);
      if (!bucket_.has_acls()) documents_.erase(access::kOwnershipDocument);
    }
    source_block_ = {true, true, true, true};
    if (documents_.contains(access::kPublicAccessDocument)) {
      source_block_ = {};
      source_block_.add(documents_[access::kPublicAccessDocument]);
      if (source_block_.blocks_acls && source_block_.ignores_acls && source_block_.blocks_policy &&
          source_block_.restricts_buckets)
        documents_.erase(access::kPublicAccessDocument);
    }
    const bool is_policy_public = translate_policy();
    const bool is_acl_public = has_acl && translate_acl();
    if ((is_policy_public && !source_block_.restricts_buckets) ||
        (is_acl_public && !source_block_.ignores_acls))
      translation_.note(access::kPublicAccessDocument,
                        "the bucket is public. A public access block of the source's account is "
                        "not imported");
  }

 private:
  bool is_unreadable(const char* setting) const {
    return translation_.result.unreadable.contains(setting);
  }

  // MinIO serves SSE-KMS objects to anonymous clients. Here, as at AWS, they need a signature.
  void keep_objects_readable_anonymously() {
    BucketEncryption& encryption = translation_.result.encryption;
    if (encryption.mode != EncryptionMode::sse_kms ||
        !access::may_allow_other_accounts(bucket_, "s3:GetObject"))
      return;
    encryption = {.mode = EncryptionMode::sse_s3};
    translation_.lose(kEncryptionSetting,
                      "the default becomes SSE-S3, because anonymous clients cannot read SSE-KMS "
                      "objects here. After the import, copy each public SSE-KMS object onto itself "
                      "with SSE-S3");
  }

  // Here, no document means the strictest value, and an empty one that the setting is absent.
  void copy_with_default(const char* setting) {
    if (translation_.response(setting) == nullptr && !is_unreadable(setting))
      documents_[setting] = "";
    else
      translation_.copy_document(setting);
  }

  // Why a public grant might have no effect at the source, although it would have one here.
  std::optional<std::string_view> find_source_restriction() const {
    if (translation_.is_minio) return std::nullopt;
    if (is_unreadable(access::kPublicAccessDocument))
      return "the source's public access block cannot be read";
    if (is_unreadable(access::kPolicyDocument)) return "the source's policy cannot be read";
    const auto payment = documents_.find(kPaymentSetting);
    if (payment != documents_.end() && payment->second.find(">Requester<") != std::string::npos)
      return "Requester Pays denies anonymous access at the source, but has no effect here";
    return std::nullopt;
  }

  std::string blocked_by_account(std::string_view flag) const {
    return fmt::format("{} is set in the public access block of account {}", flag,
                       bucket_.account(identities_));
  }

  Result<PolicyTranslation> translate_policy_text(const std::string& text) const {
    const BucketRename rename{translation_.result.bucket.name, translation_.bucket};
    if (!translation_.is_minio) return translate_foreign_policy(text, rename, identities_);
    PREDA_TRY(const std::string sorted, sort_policy_lists(text));
    return translate_bucket_policy(sorted, rename);
  }

  Result<std::string> encode_policy(std::string_view text) const {
    return access::encode_imported_bucket_policy(text, bucket_, identities_);
  }

  // Returns whether the imported policy is public.
  bool translate_policy() {
    const std::string* response = translation_.response(access::kPolicyDocument);
    if (response == nullptr) return false;
    const Result<PolicyTranslation> translated = translate_policy_text(*response);
    if (!translated) return withhold_policy(*response, translated.error().detail);
    for (const PolicyChange& change : translated->changes)
      translation_.result.notes.push_back(
          {access::kPolicyDocument, change.detail, change.is_restriction});
    const std::string& text = translated->document;
    if (text.empty()) return false;

    const Result<std::string> stored = encode_policy(text);
    if (!stored && stored.error().code == ErrorCode::Unauthorized)
      return withhold_policy(text, blocked_by_account("BlockPublicPolicy"));
    if (!stored) return withhold_policy(text, stored.error().detail);
    bucket_.set_document(access::kPolicyDocument, *stored);
    if (bucket_.is_policy_public) {
      if (const auto reason = find_source_restriction()) return withhold_policy(text, *reason);
      if (account_block_.restricts_buckets && !source_block_.restricts_buckets)
        translation_.lose(access::kPolicyDocument, "anonymous access is denied, because " +
                                                       blocked_by_account("RestrictPublicBuckets"));
      translation_.result.policy_denials = encode_denials(text);
    }
    documents_[access::kPolicyDocument] = *stored;
    return bucket_.is_policy_public;
  }

  // Without its Deny statements, a policy could leave users more access than at the source. MinIO's
  // apply only to anonymous requests, which nothing else allows.
  std::optional<std::string> encode_denials(std::string_view text) const {
    if (translation_.is_minio) return std::nullopt;
    const std::string denials = policy_without_allows(text);  // also empty if it is not valid
    if (denials.empty() && text.find("\"Deny\"") == std::string_view::npos) return std::nullopt;
    Result<std::string> stored = encode_policy(denials);
    return stored ? *std::move(stored) : encode_policy(kDenyAllPolicy).value();
  }

  bool withhold_policy(std::string_view text, std::string_view reason) {
    std::optional<std::string> denials = encode_denials(text);
    const bool denies_all = denials && denials->ends_with(kDenyAllPolicy);
    translation_.lose(access::kPolicyDocument,
                      fmt::format("{}: {}",
                                  denies_all ? "replaced by a policy that denies every request"
                                             : "the Allow statements are not imported",
                                  reason));
    if (denials) documents_[access::kPolicyDocument] = *std::move(denials);
    return false;
  }

  // The source's owner becomes the local one. Other accounts do not exist here.
  s3::S3Result<access::Acl> parse_source_acl(std::string_view document) {
    const std::optional<s3::Element> root = parse_xml_tree(document);
    const s3::Element* list = root ? root->find("AccessControlList") : nullptr;
    if (list == nullptr) return s3::S3Code::MalformedACLError;
    const s3::Element* owner = root->find("Owner");
    const std::string_view owner_id = owner == nullptr ? "" : owner->text_of("ID");
    const std::string& account = bucket_.account(identities_);
    s3::Element grants{"AccessControlList", {}, {}};
    for (const s3::Element& grant : list->children) {
      const s3::Element* grantee = grant.find("Grantee");
      const s3::Element* permission = grant.find("Permission");
      if (grantee == nullptr || permission == nullptr) return s3::S3Code::MalformedACLError;
      s3::Element name{"URI", std::string{grantee->text_of("URI")}, {}};
      if (name.text.empty()) {
        if (grantee->text_of("ID") != owner_id) {
          translation_.lose(
              access::kAclDocument,
              fmt::format("the grant of {:?} to another account, {:?}, is not imported",
                          permission->text, grantee->text_of("ID")));
          continue;
        }
        const access::Account* local = identities_.find_account(account);
        name = {"ID", local != nullptr ? local->canonical_id : account, {}};
      }
      grants.children.push_back({"Grant", {}, {s3::Element{"Grantee", {}, {name}}, *permission}});
    }
    return s3::parse_acl_document(s3::to_xml({"AccessControlPolicy", {}, {grants}}), account,
                                  identities_);
  }

  // Returns whether the imported ACL is public.
  bool translate_acl() {
    const std::string* response = translation_.response(access::kAclDocument);
    if (response == nullptr) return false;
    s3::S3Result<access::Acl> acl = parse_source_acl(*response);
    if (!acl) {
      translation_.lose(access::kAclDocument, fmt::format("not imported: {}", acl.error().text()));
      return false;
    }
    std::optional<std::string> reason{find_source_restriction()};
    if (account_block_.blocks_acls) reason = blocked_by_account("BlockPublicAcls");
    if (reason && acl->is_public()) {
      std::erase_if(acl->grants, [](const access::Acl::Grant& each) { return each.is_public(); });
      translation_.lose(access::kAclDocument, "the public grants are not imported: " + *reason);
    }
    if (acl->is_public() && account_block_.ignores_acls && !source_block_.ignores_acls)
      translation_.lose(access::kAclDocument, "the public grants have no effect, because " +
                                                  blocked_by_account("IgnorePublicAcls"));
    if (*acl != access::Acl::private_to(bucket_.account(identities_)))
      documents_[access::kAclDocument] = acl->encode();
    return acl->is_public();
  }

  SettingsTranslation& translation_;
  const access::AccessState& identities_;
  std::map<std::string, std::string>& documents_;
  // Without a block: the source may have set its own after it stored a public policy.
  access::BucketAccess bucket_;
  access::PublicAccessBlock account_block_;
  access::PublicAccessBlock source_block_;
};

}  // namespace

void translate_access_settings(SettingsTranslation& translation) {
  AccessSettingsTranslator translator{translation};
  if (translation.is_minio || translation.is_directory)
    translator.translate_minio();
  else
    translator.translate_other();
}

}  // namespace predastore::copy
