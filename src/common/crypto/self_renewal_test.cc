#include "crypto/self_renewal.h"

#include <gtest/gtest.h>
#include <openssl/x509v3.h>

#include <string>

#include "crypto/x509.h"

namespace predastore::crypto {
namespace {

class SelfRenewalTest : public ::testing::Test {
 protected:
  static constexpr std::int64_t kYearMs = std::int64_t{365} * 86'400'000;

  static std::string der_of(const std::string& pem) {
    return *to_der(read_certificate(pem)->get());
  }

  // Builds a renewal without the checks of self_renew(), after `change` has modified it.
  template <class Change>
  static std::string build(const CertificatePair& pair, const Change& change) {
    const CertPtr certificate = *read_certificate(pair.cert_pem);
    EXPECT_TRUE(add_extension(certificate.get(), PrivateExtension::original_certificate,
                              der_of(pair.cert_pem)));
    change(certificate.get());
    EXPECT_NE(X509_sign(certificate.get(), read_key(pair.key_pem)->get(), EVP_sha256()), 0);
    return *to_der(certificate.get());
  }
  static std::string build(const CertificatePair& pair) {
    return build(pair, [](X509*) {});
  }

  bool is_accepted(const std::string& der) const {
    return verify_self_renewed(as_bytes(der), ca_.cert_pem()).has_value();
  }

  CertificateAuthority ca_ = *CertificateAuthority::create(ClusterId{});
  CertificatePair node_ = *ca_.issue(NodeId{1}, {"localhost"});
  std::int64_t now_ms_ = holder_of(node_.cert_pem)->ends_ms - kYearMs;
};

TEST_F(SelfRenewalTest, an_expired_certificate_is_renewed_with_the_same_identity) {
  node_.cert_pem = *ca_.renew(node_.cert_pem, -30);
  const auto renewed = self_renew(node_, ca_.cert_pem(), now_ms_);
  ASSERT_TRUE(renewed) << renewed.error().to_string();
  EXPECT_TRUE(is_accepted(der_of(*renewed)));
  const Holder holder = *holder_of(*renewed);
  EXPECT_TRUE(holder.is_self_renewed);
  EXPECT_EQ(holder.node, NodeId{1});
  EXPECT_EQ(holder.serial, holder_of(node_.cert_pem)->serial);
  EXPECT_EQ(holder.ends_ms, now_ms_ + kYearMs);
}

TEST_F(SelfRenewalTest, an_expired_renewal_is_rejected) {
  EXPECT_FALSE(is_accepted(der_of(*self_renew(node_, ca_.cert_pem(), now_ms_ - (2 * kYearMs)))));
}

TEST_F(SelfRenewalTest, a_node_key_cannot_create_an_operator_or_another_node) {
  const auto with_name = [this](const std::string& uri) {
    return build(node_, [&uri](X509* certificate) {
      const int index = X509_get_ext_by_NID(certificate, NID_subject_alt_name, -1);
      X509_EXTENSION_free(X509_delete_ext(certificate, index));
      const ExtensionPtr name{
          X509V3_EXT_conf_nid(nullptr, nullptr, NID_subject_alt_name, ("URI:" + uri).c_str())};
      EXPECT_EQ(X509_add_ext(certificate, name.get(), -1), 1);
    });
  };
  EXPECT_TRUE(is_accepted(with_name(node_uri(NodeId{1}))));
  EXPECT_FALSE(is_accepted(with_name(node_uri(NodeId{2}))));
  EXPECT_FALSE(is_accepted(with_name(holder_uri(Role::operating, "anna"))));
  EXPECT_FALSE(is_accepted(with_name(holder_uri(Role::monitoring, "anna"))));
}

TEST_F(SelfRenewalTest, the_serial_number_and_the_key_cannot_change) {
  EXPECT_FALSE(is_accepted(build(
      node_, [](X509* certificate) { ASN1_INTEGER_set(X509_get_serialNumber(certificate), 7); })));
  const CertificatePair wrong_key{node_.cert_pem, ca_.issue(NodeId{2}, {})->key_pem};
  const auto replace_key = [&wrong_key](X509* certificate) {
    X509_set_pubkey(certificate, read_key(wrong_key.key_pem)->get());
  };
  EXPECT_FALSE(is_accepted(build(node_, replace_key)));
  EXPECT_FALSE(is_accepted(build(wrong_key, replace_key)));
  EXPECT_FALSE(is_accepted(build(wrong_key)));
}

TEST_F(SelfRenewalTest, operators_monitors_tokens_and_other_clusters_cannot_renew) {
  CertificateAuthority for_tokens = ca_;
  for_tokens.set_end(now_ms_ + kYearMs);
  const auto other = CertificateAuthority::create(ClusterId{});
  for (const auto& pair : {ca_.issue(Role::operating, "anna"), ca_.issue(Role::monitoring, "anna"),
                           for_tokens.issue(NodeId{1}, {}), other->issue(NodeId{1}, {})}) {
    EXPECT_FALSE(self_renew(*pair, ca_.cert_pem(), now_ms_));
    EXPECT_FALSE(is_accepted(build(*pair)));
  }
}

}  // namespace
}  // namespace predastore::crypto
