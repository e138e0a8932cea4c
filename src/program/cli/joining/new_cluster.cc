#include "cli/joining/new_cluster.h"

#include <fmt/format.h>

#include "access/access_keys.h"
#include "cli/demo/demo_layout.h"
#include "env/system_random.h"

namespace predastore::cli {
namespace {

Result<KnownCluster> random_cluster() {
  ClusterId id;
  SystemRandom random;
  random.fill(id.bytes);
  PREDA_TRY(auto authority, crypto::CertificateAuthority::create(id));
  return KnownCluster{id, std::move(authority)};
}

}  // namespace

Result<node::RootKey> write_new_cluster(const std::string& directory, std::vector<Founder> founders,
                                        const std::optional<KnownCluster>& known) {
  PREDA_TRY(const KnownCluster cluster, known ? Result<KnownCluster>{*known} : random_cluster());
  const crypto::CertificateAuthority& authority = cluster.authority;
  PREDA_TRY(const access::AccessKey key, access::make_access_key());
  const std::string key_text = fmt::format("access_key_id = \"{}\"\nsecret_access_key = \"{}\"\n",
                                           key.id, key.secret.reveal());
  PREDA_CHECK(write_new_file(directory + "/ca.key", authority.key_pem(), true));
  PREDA_CHECK(write_first_operator(directory, authority));
  if (founders.front().directory == directory) {
    founders.front().files.ca_pem = authority.cert_pem();
    if (founders.front().files.needs_root_key) founders.front().files.root_key = key_text;
  } else {
    PREDA_CHECK(write_new_file(directory + "/ca.pem", authority.cert_pem(), false));
    PREDA_CHECK(write_new_file(directory + "/root_key.toml", key_text, true));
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
    PREDA_CHECK(write_node_files(founder.directory, files));
    PREDA_CHECK(sync_directory(founder.directory));
  }
  return node::RootKey{key.id, std::string{key.secret.reveal()}};
}

}  // namespace predastore::cli
