#include <fmt/format.h>

#include "admin/api/certificates.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_command.h"
#include "cli/cluster/identity.h"
#include "cli/table.h"
#include "crypto/holder.h"
#include "crypto/trust.h"

namespace predastore::cli {
namespace {

struct LocalCertificate {
  std::string holder{};
  std::string serial{};
  std::int64_t expires_ms = 0;
};
BOOST_DESCRIBE_STRUCT(LocalCertificate, (), (holder, serial, expires_ms))

struct LocalCertificates {
  std::vector<LocalCertificate> local{};
};
BOOST_DESCRIBE_STRUCT(LocalCertificates, (), (local))

// The CAs, and the caller's certificate unless it is a node's.
Result<LocalCertificates> load_local_certificates(const ClusterChoice& cluster) {
  PREDA_TRY(const auto config, config_of_cluster(cluster.config_file, cluster.directory));
  PREDA_TRY(const std::string trusted, node::load_text(config.ca_file));
  LocalCertificates found;
  for (const std::string& pem : crypto::split_certificates(trusted)) {
    PREDA_TRY(const crypto::Holder ca, crypto::holder_of(pem));
    found.local.push_back({"CA", ca.serial, ca.ends_ms});
  }
  PREDA_TRY(const crypto::CertificatePair pair, own_identity(config));
  PREDA_TRY(const crypto::Holder own, crypto::holder_of(pair.cert_pem));
  if (own.role != crypto::Role::node)
    found.local.push_back({own.to_text(), own.serial, own.ends_ms});
  return found;
}

int cert_list(const ClusterChoice& cluster) {
  auto reply = call_cluster(cluster, api::kListCertificates);
  if (reply.exit_code != kExitOk) return reply.exit_code;
  PREDA_TRY_EXIT(kExitConfig, const auto files, load_local_certificates(cluster));
  reply.json = patch_json(reply.json, files) + "\n";
  return reply.print(cluster, [&files](const api::CertificateList& list) {
    Table table{"HOLDER", "SERIAL", "EXPIRES (UTC)"};
    for (const LocalCertificate& each : files.local)
      table.add(each.holder, each.serial, time_text(each.expires_ms));
    for (const api::NodeCertificates& each : list.nodes) {
      table.add("node " + each.node, each.serial.value_or("-"),
                each.expires_ms ? time_text(*each.expires_ms) : "unknown: no response");
      if (each.s3_expires_ms) table.add("S3 on " + each.node, "-", time_text(*each.s3_expires_ms));
    }
    for (const api::RevokedCertificate& each : list.revoked)
      table.add("-", each.serial, "revoked by " + each.revoked_by);
    table.print();
  });
}

}  // namespace

void add_cert_list_command(Command& cert) {
  ClusterCommand ls{cert, "ls", "List the certificates with their expiry, and the revoked ones"};
  ls.runs(cert_list);
  ls.footer(
      "Lists those of the CA, the caller and all nodes. The cluster has no record of other\n"
      "operators and monitors: use `predastore cert show` on their files, or revoke them by "
      "name.\n\n"
      "EXAMPLES\n    predastore cert ls");
}

}  // namespace predastore::cli
