#include "cluster/identity/admission.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "admin/dispatcher.h"
#include "crypto/certificates.h"
#include "env/testing/fakes.h"

namespace predastore::admin {
namespace {

using crypto::Holder;
using crypto::Role;

constexpr NodeId kAnna{0xa};
constexpr NodeId kGone{0xb};
constexpr NodeId kSelf{0xd};

// Every kind of certificate that TLS lets through, each as the authority makes it.
struct Certificates {
  std::map<std::string, Holder> holders;

  Certificates() {
    const auto authority = crypto::CertificateAuthority::create(ClusterId{});
    const auto read = [](const Result<crypto::CertificatePair>& pair) {
      return *crypto::holder_of(pair->cert_pem);
    };
    holders["node"] = read(authority->issue(kAnna, {}));
    holders["serving node"] = read(authority->issue(kSelf, {}));
    holders["removed node"] = read(authority->issue(kGone, {}));
    holders["operator"] = read(authority->issue(Role::operating, "anna"));
    holders["revoked operator"] = read(authority->issue(Role::operating, "bert"));
    holders["expired operator"] = read(authority->issue(Role::operating, "cleo"));
    holders["expired operator"].ends_ms = -1;  // the clock of the test stands at 0
    holders["monitor"] = read(authority->issue(Role::monitoring, "prometheus"));
    holders["authority"] = *crypto::holder_of(authority->cert_pem());  // which says nothing
  }
};

class AdmissionTest : public ::testing::Test {
 protected:
  void inform(bool is_by_operators) {
    cluster::Admission::Rules rules;
    rules.is_by_operators = is_by_operators;
    rules.revoked = {certificates_.holders["revoked operator"].serial};
    admission_.set_rules(std::move(rules));
    admission_.set_departed({kGone});
  }
  bool may(const std::string& who, const Route& route, const std::string& name) {
    return admission_.admit(certificates_.holders.at(who), route.audience, name).has_value();
  }

  fakes::TestClock clock_;
  cluster::Admission admission_{clock_, kSelf};
  Certificates certificates_;
};

TEST_F(AdmissionTest, every_route_is_for_those_that_its_row_names) {
  inform(true);
  for (const Route& route : core_routes()) {
    SCOPED_TRACE(std::string{route.method} + " " + std::string{route.path});
    ASSERT_GE(route.audience, Audience::everyone);
    const bool is_for_all = route.audience == Audience::everyone;
    const bool is_for_nodes = is_for_all || route.audience == Audience::nodes;
    const std::string own = "000000000000000a";
    EXPECT_TRUE(may("operator", route, own));
    EXPECT_EQ(may("node", route, own), is_for_nodes || route.audience == Audience::its_node);
    EXPECT_EQ(may("node", route, "000000000000000c"), is_for_nodes);
    EXPECT_EQ(may("serving node", route, own),
              is_for_nodes || route.audience == Audience::serving_node);
    EXPECT_EQ(may("monitor", route, own), is_for_all);
    for (const char* nobody : {"removed node", "revoked operator", "expired operator", "authority"})
      EXPECT_FALSE(may(nobody, route, own)) << nobody;
  }
}

TEST_F(AdmissionTest, nodes_administer_a_cluster_that_never_said_otherwise) {
  inform(false);
  for (const Route& route : core_routes()) {
    EXPECT_TRUE(may("node", route, "n1")) << route.path;
    EXPECT_TRUE(may("authority", route, "n1")) << route.path;
    EXPECT_FALSE(may("removed node", route, "n1")) << route.path;
    EXPECT_EQ(may("monitor", route, "n1"), route.audience == Audience::everyone) << route.path;
  }
}

TEST_F(AdmissionTest, before_the_rules_are_known_only_the_state_can_be_read) {
  for (const Route& route : core_routes()) {
    const auto admitted = admission_.admit(certificates_.holders["operator"], route.audience, "");
    EXPECT_EQ(admitted.has_value(), route.audience == Audience::everyone) << route.path;
    if (!admitted) {
      EXPECT_EQ(admitted.error().code, ErrorCode::Unavailable);
    }
  }
}

TEST_F(AdmissionTest, only_joined_members_can_use_a_self_renewed_certificate) {
  Holder renewed = certificates_.holders["node"];
  renewed.is_self_renewed = true;
  EXPECT_TRUE(admission_.admit(renewed));  // a cold start, before the metadata is readable
  admission_.set_renewal_rules({{kSelf}, {}});
  EXPECT_FALSE(admission_.admit(renewed));
  admission_.set_renewal_rules({{kSelf, kAnna}, {renewed.serial}});
  EXPECT_FALSE(admission_.admit(renewed));
  admission_.set_renewal_rules({{kSelf, kAnna}, {}});
  EXPECT_TRUE(admission_.admit(renewed));
  admission_.set_departed({kAnna});
  EXPECT_FALSE(admission_.admit(renewed));
}

TEST_F(AdmissionTest, only_members_keep_cluster_connections_after_expiry) {
  Holder expired = certificates_.holders["node"];
  expired.ends_ms = -1;
  EXPECT_FALSE(admission_.admit_peer(expired));
  admission_.set_renewal_rules({{kSelf, kAnna}, {expired.serial}});
  EXPECT_FALSE(admission_.admit_peer(expired));
  admission_.set_renewal_rules({{kSelf, kAnna}, {}});
  EXPECT_TRUE(admission_.admit_peer(expired));
  admission_.set_rules({true, {expired.serial}});
  EXPECT_FALSE(admission_.admit_peer(expired));
}

TEST_F(AdmissionTest, revocation_stops_self_renewal_of_all_certificates_for_the_key) {
  const auto ca = crypto::CertificateAuthority::create(ClusterId{});
  const auto first = ca->issue(kAnna, {});
  admission_.set_rules({true, {crypto::holder_of(*ca->renew(first->cert_pem))->serial}});
  Holder same_key = *crypto::holder_of(first->cert_pem);
  EXPECT_TRUE(admission_.admit(same_key));
  same_key.is_self_renewed = true;
  EXPECT_FALSE(admission_.admit(same_key));
  Holder new_key = *crypto::holder_of(ca->issue(kAnna, {})->cert_pem);
  new_key.is_self_renewed = true;
  EXPECT_TRUE(admission_.admit(new_key));
}

TEST_F(AdmissionTest, a_revoked_name_applies_to_renewals_and_to_no_other_holder) {
  const auto ca = crypto::CertificateAuthority::create(ClusterId{});
  const auto lost = ca->issue(Role::operating, "ann");
  admission_.set_rules({true, {"ann", "prometheus"}});
  EXPECT_FALSE(admission_.admit(*crypto::holder_of(lost->cert_pem)));
  EXPECT_FALSE(admission_.admit(*crypto::holder_of(*ca->renew(lost->cert_pem))));
  EXPECT_FALSE(admission_.admit(certificates_.holders["monitor"]));
  EXPECT_TRUE(admission_.admit(certificates_.holders["operator"]));
  EXPECT_TRUE(admission_.admit(certificates_.holders["node"]));
}

TEST(Routes, a_path_finds_the_row_that_says_most) {
  const std::vector<Route> table = core_routes();
  const RouteMatch join = find_route(table, "POST", "/v1/nodes/000000000000000a/join");
  ASSERT_NE(join.route, nullptr);
  EXPECT_EQ(join.route->audience, Audience::its_node);
  EXPECT_EQ(join.parameters.at(0), "000000000000000a");
  EXPECT_EQ(find_route(table, "POST", "/v1/nodes/n1/drain").route->audience, Audience::operators);
  EXPECT_EQ(find_route(table, "HEAD", "/health").route->audience, Audience::everyone);
  EXPECT_EQ(find_route(table, "GET", "/v1//jobs/").route->path, "/v1/jobs");
  EXPECT_EQ(find_route(table, "GET", "/").route, nullptr);
  EXPECT_FALSE(find_route(table, "GET", "/v1/nothing").is_path_known);
  const RouteMatch wrong_method = find_route(table, "DELETE", "/v1/status");
  EXPECT_EQ(wrong_method.route, nullptr);
  EXPECT_TRUE(wrong_method.is_path_known);
}

}  // namespace
}  // namespace predastore::admin
