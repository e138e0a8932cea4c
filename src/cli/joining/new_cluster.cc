#include "cli/joining/new_cluster.h"

#include <fmt/format.h>

#include "access/access_keys.h"
#include "cli/demo/demo_layout.h"
#include "env/system_random.h"

namespace predastore::cli {

Result<node::RootKey> write_new_cluster(const std::string& directory,
                                        std::vector<Founder> founders) {
  ClusterId cluster;
  SystemRandom random;
  random.fill(cluster.bytes);
  PREDA_TRY(const auto authority, crypto::CertificateAuthority::create(cluster));
  PREDA_TRY(const access::AccessKey key, access::make_access_key());
  const std::string key_text = fmt::format("access_key_id = \"{}\"\nsecret_access_key = \"{}\"\n",
                                           key.id, key.secret.reveal());
  PREDA_CHECK(write_new_file(directory + "/ca.key", authority.key_pem(), true));
  PREDA_CHECK(write_first_operator(directory, authority));
  if (founders.front().directory == directory) {
    founders.front().files.ca_pem = authority.cert_pem();
    founders.front().files.root_key = key_text;
  } else {
    PREDA_CHECK(write_new_file(directory + "/ca.pem", authority.cert_pem(), false));
    PREDA_CHECK(write_new_file(directory + "/root_key.toml", key_text, true));
  }

  std::vector<node::NodeEntry> nodes;
  for (Founder& founder : founders) {
    founder.files.node.has_meta = true;
    nodes.push_back(founder.files.node);
  }
  for (Founder& founder : founders) {
    NodeFiles& files = founder.files;
    files.cluster = cluster;
    files.others = nodes;
    PREDA_TRY(files.certificate, authority.issue(files.node.id, {founder.host, "localhost"}));
    PREDA_CHECK(write_node_files(founder.directory, files));
    PREDA_CHECK(sync_directory(founder.directory));
  }
  return node::RootKey{key.id, std::string{key.secret.reveal()}};
}

}  // namespace predastore::cli
