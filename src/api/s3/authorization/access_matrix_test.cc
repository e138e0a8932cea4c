// Every operation of the table, for every kind of caller and signature.
#include <algorithm>
#include <set>

#include "access/policy/s3_actions.h"
#include "s3/testing/access_fixture.h"
#include "s3wire/sigv4.h"

namespace predastore::s3 {
namespace {

using testing::policy_of;
using testing::statement;

enum class SignedWith { v4_header, v4_query, v2_header, v2_query };

class AccessMatrix : public testing::AccessFixture,
                     public ::testing::WithParamInterface<SignedWith> {
 protected:
  static bool is_v4() { return GetParam() <= SignedWith::v4_query; }

  static std::set<std::string_view> actions_of(const OperationInfo& info) {
    std::set<std::string_view> actions{info.action.name};
    if (info.selecting_header == "x-amz-copy-source") actions.insert("s3:GetObject");
    if (info.name == "RenameObject") actions.insert({"s3:GetObject", "s3:DeleteObject"});
    if (info.reads_feed()) actions.insert("s3:ListBucket");
    return actions;
  }

  std::string form_body(const access::TestKey& caller) {
    const std::string date = testing::amz_date(host_.loop.clock().wall_now());
    const SigV4Claim claim{
        false, caller.id, date.substr(0, 8), "us-east-1", "s3", "aws4_request", date, {}, {},
        {},    {}};
    std::map<std::string, std::string> fields{{"key", "key"}};
    if (!caller.token.empty()) fields["x-amz-security-token"] = caller.token;
    if (!caller.id.empty() && is_v4()) {
      fields["x-amz-algorithm"] = "AWS4-HMAC-SHA256";
      fields["x-amz-credential"] = caller.id + "/" + claim.scope();
      fields["x-amz-date"] = date;
    }
    if (!caller.id.empty()) {
      std::string text =
          R"({"expiration":"2099-01-01T00:00:00Z","conditions":[{"bucket":"bucket"})";
      for (const auto& [name, value] : fields)
        text += fmt::format(R"(,{{"{}":"{}"}})", name, value);
      const std::string policy = fields["policy"] = to_base64(as_bytes(text + "]}"));
      if (is_v4()) {
        fields["x-amz-signature"] = signature_of(signing_key(caller.secret, claim), policy);
      } else {
        fields["AWSAccessKeyId"] = caller.id;
        fields["signature"] = v2_signature(caller.secret, policy);
      }
    }
    const std::string part = "--b\r\nContent-Disposition: form-data; name=\"";
    std::string body;
    for (const auto& [name, value] : fields) body += part + name + "\"\r\n\r\n" + value + "\r\n";
    return body + part + "file\"; filename=\"f\"\r\n\r\nx\r\n--b--\r\n";
  }

  void sign_for(const access::TestKey& caller, http::RequestHead& head, const std::string& body) {
    const bool is_link = GetParam() == SignedWith::v4_query || GetParam() == SignedWith::v2_query;
    if (!caller.token.empty() && is_link)
      head.target += "&X-Amz-Security-Token=" + encode_uri(caller.token, false);
    if (!caller.token.empty() && !is_link) head.headers.add("x-amz-security-token", caller.token);
    const testing::TestKey key{caller.id, caller.secret};
    const WallTime now = host_.loop.clock().wall_now();
    if (!is_v4()) return sign_v2(head, key, now, is_link);
    if (is_link) return presign(head, key, now, 900);
    sign(head, body, key, now);
  }

  // The error code of the simplest request for an operation.
  std::string outcome(const OperationInfo& info, const access::TestKey& caller,
                      std::string_view more_query = "") {
    http::RequestHead head{std::string{info.method},
                           testing::path_of(info.level) + "?x-id=test",
                           1,
                           {{"Host", "127.0.0.1"}, {"x-amz-account-id", access::kTestAccount}}};
    for (const std::string_view selector : {info.selector, info.selector2}) {
      if (selector.empty()) continue;
      head.target.append("&").append(selector).append(selector.ends_with("=2") ? "" : "=1");
    }
    head.target += more_query;
    if (!info.selecting_header.empty())
      head.headers.add(std::string{info.selecting_header}, "/bucket/source");
    if (info.name == "RenameObject") head.headers.add("x-amz-rename-source", "source");
    std::string body;
    if (info.name == "DeleteObjects") {
      body = "<Delete><Object><Key>key</Key></Object></Delete>";
      head.headers.add("Content-MD5", to_base64(as_bytes(digest::md5(body))));
    }
    if (info.name == "PostObject") {
      body = form_body(caller);
      head.headers.add("Content-Type", "multipart/form-data; boundary=b");
    } else if (!caller.id.empty()) {
      sign_for(caller, head, body);
    }
    const testing::Answer answer = send_as_it_is(std::move(head), std::move(body));
    wait_for_reports();
    if (info.name == "DeleteObjects" && answer.status == 200) return answer.at("Error/Code");
    return std::string{reports_.back().code};
  }

  void restore_objects() {
    put("/bucket/key", "body");
    put("/bucket/source", "source");
  }
};

TEST_P(AccessMatrix, the_actions_of_an_operation_allow_it) {
  restore_objects();
  for (const OperationInfo& info : operation_table()) {
    if (!info.is_signed() || info.name == "ReadForStandby") continue;  // no user can have it
    SCOPED_TRACE(info.name);
    std::string allowed;
    for (const std::string_view action : actions_of(info))
      allowed += (allowed.empty() ? "" : ",") + statement("Allow", action, "*");
    const auto session = wait(access_->add_session(std::string{info.name}, policy_of(allowed), 1h));
    for (const access::TestKey& caller : {add_user(allowed), session}) {
      const std::string error = outcome(info, caller);
      EXPECT_NE(error, "AccessDenied");
      EXPECT_EQ(error == "NotImplemented", !info.is_built());
      EXPECT_EQ(reports_.back().operation, info.name) << error;
      if (actions_of(info).contains("s3:DeleteObject")) restore_objects();
    }
  }
}

TEST_P(AccessMatrix, every_other_caller_is_rejected) {
  restore_objects();
  const std::string everything =
      statement("Allow", "s3:*", "*") + "," + statement("Allow", "predastore:ListChanges", "*");
  const auto without_policy = add_user("");
  const auto expired = wait(access_->add_session("expired", policy_of(everything), -1s));
  auto altered = wait(access_->add_session("altered", policy_of(everything), 1h));
  char& middle = altered.token[altered.token.size() / 2];
  middle = middle == 'A' ? 'B' : 'A';
  for (const OperationInfo& info : operation_table()) {
    if (!info.is_signed()) continue;
    SCOPED_TRACE(info.name);
    for (const std::string_view action : actions_of(info)) {
      const auto denied = add_user(everything + "," + statement("Deny", action, "*"));
      EXPECT_EQ(outcome(info, denied), "AccessDenied") << action;
    }
    EXPECT_EQ(outcome(info, without_policy), "AccessDenied");
    EXPECT_EQ(outcome(info, anonymous_), "AccessDenied");
    EXPECT_EQ(outcome(info, expired), "ExpiredToken");
    EXPECT_EQ(outcome(info, altered), "InvalidToken");
    if (info.level == Level::service) continue;  // each account lists its own buckets
    EXPECT_EQ(outcome(info, other_),
              info.name == "CreateBucket" ? "BucketAlreadyExists" : "AccessDenied");
  }
  EXPECT_EQ(send("GET", "/bucket/key").body, "body");
  EXPECT_EQ(send("GET", "/bucket?list-type=2").at("KeyCount"), "2");
  EXPECT_EQ(send("GET", "/bucket?uploads").at("Upload/Key"), "");
}

TEST_P(AccessMatrix, a_version_id_needs_the_action_for_versions) {
  for (const OperationInfo& info : operation_table()) {
    if (!info.takes_version() || !info.is_built()) continue;
    SCOPED_TRACE(info.name);
    restore_objects();
    std::string action{info.action.name};
    action.insert(action.find("Object") + std::string_view{"Object"}.size(), "Version");
    if (!access::policy::matches_s3_action(action)) action = info.action.name;
    const auto denied =
        add_user(statement("Allow", "s3:*", "*") + "," + statement("Deny", action, "*"));
    EXPECT_EQ(outcome(info, denied, "&versionId=null"), "AccessDenied");
    const auto allowed = add_user(statement("Allow", action, "*"));
    EXPECT_NE(outcome(info, allowed, "&versionId=null"), "AccessDenied");
  }
}

INSTANTIATE_TEST_SUITE_P(Signatures, AccessMatrix,
                         ::testing::Values(SignedWith::v4_header, SignedWith::v4_query,
                                           SignedWith::v2_header, SignedWith::v2_query));

}  // namespace
}  // namespace predastore::s3
