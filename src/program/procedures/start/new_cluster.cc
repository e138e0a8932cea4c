#include "procedures/start/new_cluster.h"

#include <fmt/format.h>

#include "access/access_keys.h"
#include "env/system_random.h"

namespace predastore::procedures {
namespace {

Result<KnownCluster> random_cluster() {
  ClusterId id;
  SystemRandom random;
  random.fill(id.bytes);
  PREDA_TRY(auto authority, crypto::CertificateAuthority::create(id));
  return KnownCluster{id, std::move(authority)};
}

}  // namespace

Result<void> write_new_cluster(ConfigFiles& disk, const std::string& directory,
                               std::vector<Founder> founders,
                               const std::optional<KnownCluster>& known) {
  PREDA_TRY(const KnownCluster cluster, known ? Result<KnownCluster>{*known} : random_cluster());
  const crypto::CertificateAuthority& authority = cluster.authority;
  PREDA_TRY(const access::AccessKey key, access::make_access_key());
  const std::string key_text = root_key_text({key.id, std::string{key.secret.reveal()}});
  PREDA_CHECK(disk.create(directory + "/ca.key", authority.key_pem(), kPrivateFile));
  // An existing cluster may have revoked any earlier name.
  const std::string name = cluster.members.empty()
                               ? "first"
                               : fmt::format("peer-{:08x}", random_node_id().value() >> 32U);
  PREDA_TRY(const auto person, authority.issue(crypto::Role::operating, name));
  PREDA_CHECK(disk.create(directory + "/operator.key", person.key_pem, kPrivateFile));
  PREDA_CHECK(disk.create(directory + "/operator.pem", person.cert_pem, kPublicFile));
  if (founders.front().directory == directory) {
    founders.front().files.ca_pem = authority.cert_pem();
    if (founders.front().files.needs_root_key) founders.front().files.root_key = key_text;
  } else {
    PREDA_CHECK(disk.create(directory + "/ca.pem", authority.cert_pem(), kPublicFile));
    PREDA_CHECK(disk.create(directory + "/root_key.toml", key_text, kPrivateFile));
  }

  std::vector<node::NodeEntry> nodes = cluster.members;
  for (Founder& founder : founders) {
    founder.files.node.has_meta = cluster.members.empty();
    nodes.push_back(founder.files.node);
  }
  for (Founder& founder : founders) {
    NodeFiles& files = founder.files;
    files.cluster = cluster.id;
    files.others = nodes;
    PREDA_TRY(files.certificate, authority.issue(files.node.id, {founder.host, "localhost"}));
    PREDA_CHECK(write_node_files(disk, founder.directory, files));
  }
  return {};
}

}  // namespace predastore::procedures
