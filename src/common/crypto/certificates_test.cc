#include "crypto/certificates.h"

#include <gtest/gtest.h>

#include "crypto/secret.h"

namespace predastore::crypto {
namespace {

ClusterId cluster(unsigned char fill) {
  ClusterId id;
  id.bytes.fill(std::byte{fill});
  return id;
}

TEST(Certificates, a_chain_in_the_wrong_order_is_not_reported_as_a_wrong_key) {
  const auto ca = CertificateAuthority::create(cluster(1)).value();
  const CertificatePair leaf = ca.issue(NodeId{1}, {"localhost"}).value();
  EXPECT_TRUE(check_pair({leaf.cert_pem + ca.cert_pem(), leaf.key_pem}));
  const auto reversed = check_pair({ca.cert_pem() + leaf.cert_pem, leaf.key_pem});
  EXPECT_TRUE(reversed.error().detail.starts_with("the certificate chain is in the wrong order"));
  EXPECT_TRUE(
      check_pair({ca.cert_pem(), leaf.key_pem}).error().detail.starts_with("the private key"));
}

TEST(Certificates, IssuedCertificateNamesItsNode) {
  auto authority = CertificateAuthority::create(cluster(1));
  ASSERT_TRUE(authority);
  auto pair = authority->issue(NodeId{0xabcdef}, {"127.0.0.1", "::1", "node1.example"});
  ASSERT_TRUE(pair) << pair.error().to_string();
  auto node = node_of_certificate(pair->cert_pem);
  ASSERT_TRUE(node);
  EXPECT_EQ(*node, NodeId{0xabcdef});
  EXPECT_FALSE(node_of_certificate(authority->cert_pem()));
}

TEST(Certificates, an_operator_and_a_monitor_are_named_and_are_no_nodes) {
  const auto authority = CertificateAuthority::create(cluster(1));
  ASSERT_TRUE(authority);
  for (const auto& [role, text] : {std::pair{Role::operating, "operator anna@example.org"},
                                   {Role::monitoring, "monitor anna@example.org"}}) {
    const auto pair = authority->issue(role, "anna@example.org");
    ASSERT_TRUE(pair) << pair.error().to_string();
    const auto holder = holder_of(pair->cert_pem);
    ASSERT_TRUE(holder);
    EXPECT_EQ(holder->role, role);
    EXPECT_EQ(holder->to_text(), text);
    EXPECT_EQ(holder->serial.size(), 32U);
    EXPECT_FALSE(node_of_certificate(pair->cert_pem));
  }
  for (const char* name : {"", "a b", "a,URI:predastore:node:0000000000000001", "\x1b[2J"})
    EXPECT_FALSE(authority->issue(Role::operating, name)) << name;
}

constexpr std::int64_t kDayMs = 86'400'000;

TEST(Certificates, last_a_year_and_are_renewed_for_the_same_key) {
  auto authority = CertificateAuthority::create(cluster(1));
  ASSERT_TRUE(authority);
  EXPECT_EQ(holder_of(authority->cert_pem())->ends_ms, kNeverEndsMs);
  const auto year = authority->issue(NodeId{7}, {"n7.example"});
  const std::int64_t now_ms = holder_of(year->cert_pem)->ends_ms - 365 * kDayMs;
  EXPECT_GT(now_ms, 1'700'000'000'000);
  authority->set_end(now_ms + kDayMs);
  const auto day = authority->issue(NodeId{7}, {"n7.example"});
  ASSERT_TRUE(day);
  const Holder before = *holder_of(day->cert_pem);
  EXPECT_NEAR(static_cast<double>(before.ends_ms - now_ms), kDayMs, 5000);
  const auto renewed = authority->renew(day->cert_pem);
  ASSERT_TRUE(renewed) << renewed.error().to_string();
  const Holder after = *holder_of(*renewed);
  EXPECT_EQ(after.node, before.node);
  EXPECT_NE(after.serial, before.serial);
  EXPECT_NEAR(static_cast<double>(after.ends_ms - now_ms), 365 * kDayMs, 60'000);
  EXPECT_TRUE(authority->renew(*renewed));  // it was signed by the authority
  EXPECT_FALSE(CertificateAuthority::create(cluster(1))->renew(*renewed));
}

TEST(Certificates, LoadedAuthorityGoesOnIssuing) {
  auto authority = CertificateAuthority::create(cluster(1));
  ASSERT_TRUE(authority);
  auto again = CertificateAuthority::load(authority->cert_pem(), authority->key_pem());
  ASSERT_TRUE(again);
  EXPECT_TRUE(again->issue(NodeId{7}, {}));
  auto other = CertificateAuthority::create(cluster(1));
  ASSERT_TRUE(other);
  EXPECT_FALSE(CertificateAuthority::load(authority->cert_pem(), other->key_pem()));
  auto leaf = authority->issue(NodeId{7}, {});
  ASSERT_TRUE(leaf);
  EXPECT_FALSE(CertificateAuthority::load(leaf->cert_pem, leaf->key_pem));
  EXPECT_FALSE(CertificateAuthority::load("nonsense", "nonsense"));
}

TEST(Certificates, HostsCannotSmuggleNames) {
  auto authority = CertificateAuthority::create(cluster(2));
  ASSERT_TRUE(authority);
  EXPECT_FALSE(authority->issue(NodeId{1}, {"a,URI:predastore:node:0000000000000002"}));
  EXPECT_FALSE(authority->issue(NodeId{1}, {""}));
}

TEST(Certificates, NodeUriIsStrict) {
  EXPECT_EQ(node_uri(NodeId{0x1f}), "predastore:node:000000000000001f");
  EXPECT_TRUE(node_of_uri("predastore:node:000000000000001f"));
  EXPECT_FALSE(node_of_uri("predastore:node:000000000000001F"));
  EXPECT_FALSE(node_of_uri("predastore:node:1f"));
  EXPECT_FALSE(node_of_uri("predastore:disk:000000000000001f"));
}

TEST(Secret, RandomTextIsAlphanumericAndFresh) {
  auto a = random_secret_text(40);
  auto b = random_secret_text(40);
  ASSERT_TRUE(a && b);
  EXPECT_EQ(a->reveal().size(), 40U);
  EXPECT_FALSE(*a == *b);
  for (char c : a->reveal()) EXPECT_TRUE(std::isalnum(static_cast<unsigned char>(c)));
  Secret moved = std::move(*a);
  EXPECT_TRUE(a->empty());  // NOLINT: wiped on purpose
  EXPECT_EQ(moved.reveal().size(), 40U);
}

// Made with `openssl genpkey -algorithm ED25519 -aes128 -pass pass:secret`.
constexpr std::string_view kEncryptedKey = R"(-----BEGIN ENCRYPTED PRIVATE KEY-----
MIGbMFcGCSqGSIb3DQEFDTBKMCkGCSqGSIb3DQEFDDAcBAjdOXQae2ehkgICCAAw
DAYIKoZIhvcNAgkFADAdBglghkgBZQMEAQIEEIF5ul2w8V5XGWUqPKxazKEEQEP8
B1NpY8hwZXuZ54h2HoLQkCOXMhasdQsLcxs+dZ0loQi48aYcv3N3iaIR8wrby0iJ
9k0N/ZhSUN3zssCpffM=
-----END ENCRYPTED PRIVATE KEY-----
)";

// The test hangs when somebody is asked for the passphrase.
TEST(Certificates, an_encrypted_key_is_refused_without_a_question) {
  const auto checked = check_private_key(kEncryptedKey);
  ASSERT_FALSE(checked);
  EXPECT_NE(checked.error().detail.find("encrypted"), std::string::npos);
  const auto authority = CertificateAuthority::create(cluster(1));
  ASSERT_TRUE(authority);
  EXPECT_TRUE(check_private_key(authority->key_pem()));
}

}  // namespace
}  // namespace predastore::crypto
