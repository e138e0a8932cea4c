#pragma once

#include <fmt/format.h>

#include <string>
#include <utility>

#include "access/rules/accounts.h"
#include "s3/testing/gateway_fixture.h"

namespace predastore::s3::testing {

inline constexpr const char* kOtherAccount = "222222222222";

// One policy statement. `more` continues its JSON object.
inline std::string statement(std::string_view effect, std::string_view action,
                             std::string_view resource, std::string_view more = "") {
  return fmt::format(R"({{"Effect": "{}", "Action": "{}", "Resource": "arn:aws:s3:::{}"{}{}}})",
                     effect, action, resource, more.empty() ? "" : ",", more);
}
inline std::string policy_of(const std::string& statements) {
  return R"({"Version": "2012-10-17", "Statement": [)" + statements + "]}";
}

// A gateway with the object bucket/key, a second account, and shortcuts for identities.
class AccessFixture : public GatewayTest {
 protected:
  void SetUp() override {
    GatewayTest::SetUp();
    make_bucket();
    put("/bucket/key", "body");
    other_ = wait(access_->add_account(kOtherAccount));
  }
  template <class T>
  T wait(Task<T> task) {
    return run_until_done(host_.loop, std::move(task));
  }
  access::TestKey add_user(const std::string& statements,
                           const std::string& account = access::kTestAccount) {
    return wait(access_->add_user("user" + std::to_string(++user_count_),
                                  statements.empty() ? "" : policy_of(statements), account));
  }
  Answer send_as(const access::TestKey& caller, std::string method, std::string target,
                 http::Headers headers = {}, std::string body = {}) {
    http::RequestHead head{std::move(method), std::move(target), 1, std::move(headers)};
    head.headers.set("Host", "127.0.0.1");
    if (!body.empty()) head.headers.set("Content-MD5", to_base64(as_bytes(digest::md5(body))));
    if (!caller.id.empty())
      sign(head, body, {caller.id, caller.secret}, host_.loop.clock().wall_now());
    return send_as_it_is(std::move(head), std::move(body));
  }
  unsigned status(const access::TestKey& caller, std::string method, std::string target,
                  http::Headers headers = {}, std::string body = {}) {
    return send_as(caller, std::move(method), std::move(target), std::move(headers),
                   std::move(body))
        .status;
  }
  // Enables ACLs and public access.
  void open_bucket() {
    ASSERT_EQ(code("DELETE", "/bucket?publicAccessBlock"), "204 ");
    ASSERT_EQ(code("DELETE", "/bucket?ownershipControls"), "204 ");
  }
  void set_policy(const std::string& statements) {
    ASSERT_EQ(send("PUT", "/bucket?policy", {}, policy_of(statements)).body, "");
  }

  const access::TestKey root_{key_.id, key_.secret};
  const access::TestKey anonymous_{};
  access::TestKey other_;  // the root user of kOtherAccount
  int user_count_ = 0;
};

}  // namespace predastore::s3::testing
