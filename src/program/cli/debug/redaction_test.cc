#include "cli/debug/redaction.h"

#include <gtest/gtest.h>

namespace predastore::cli {
namespace {

TEST(Redaction, removes_values_by_their_name) {
  EXPECT_EQ(redact("export AWS_SECRET_ACCESS_KEY=a b\nnext", {}),
            "export AWS_SECRET_ACCESS_KEY=[redacted]\nnext");
  EXPECT_EQ(redact(R"({"Password": "a\"b","n":1})", {}), R"({"Password": "[redacted]","n":1})");
  EXPECT_EQ(redact(R"({"url":"/k?X-Amz-Signature=ab"})", {}),
            R"({"url":"/k?X-Amz-Signature=[redacted]"})");
  EXPECT_EQ(redact("secret_access_key abc", {}), "secret_access_key [redacted]");
}

TEST(Redaction, removes_known_secrets_tokens_and_url_credentials) {
  EXPECT_EQ(redact("a hunter22 b", {"", "hunter22"}), "a [redacted] b");
  EXPECT_EQ(redact("password=other", {"password"}), "[redacted]=[redacted]");
  EXPECT_EQ(redact("a predastore-join-2.AB+/= b", {}), "a [redacted] b");
  EXPECT_EQ(redact("https://me:p@ss@host/a@b", {}), "https://[redacted]@host/[redacted]");
}

TEST(Redaction, removes_complete_and_truncated_private_keys) {
  const std::string begin = "-----BEGIN EC PRIVATE KEY-----\n";
  const std::string end = "\n-----END EC PRIVATE KEY-----";
  EXPECT_EQ(redact("a " + begin + "KEY" + end + " b", {}), "a [redacted] b");
  EXPECT_EQ(redact("KEY" + end + " b " + begin + "KEY", {}), "[redacted] b [redacted]");
}

TEST(Redaction, keeps_diagnostic_text) {
  for (const char* text : {R"({"code":"SignatureDoesNotMatch","event":"the token expired"})",
                           "signature_v2 = true", "http://host:9000/", "token", ""})
    EXPECT_EQ(redact(text, {}), text);
}

TEST(Redaction, removes_toml_comments) {
  EXPECT_EQ(without_toml_comments("# a \"b\"\npath = \"/d#1\" # it's c\nn = 1#d"),
            "\npath = \"/d#1\" \nn = 1\n");
}

}  // namespace
}  // namespace predastore::cli
