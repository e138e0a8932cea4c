#include "cluster/members/stored_members.h"

#include "kv/read_only_scan.h"
#include "meta/state/keys.h"
#include "meta/state/records.h"

namespace predastore::cluster {

// AddressFlush makes these records durable when they change, so the log need not be replayed.
Result<std::vector<NodeEntry>> load_stored_members(const std::string& data_dir) {
  kv::RocksOptions options;
  options.path = data_dir + "/meta/state";
  options.families = meta::family_names();
  PREDA_TRY(const auto rows, kv::scan_read_only(options, meta::kTopology, "n"));
  std::vector<NodeEntry> members;
  for (const std::string& row : rows) {
    PREDA_TRY(const auto message, meta::decode_record<meta::pb::Node>(row));
    PREDA_TRY(const NodeRecord node, meta::from_message(message));
    if (node.is_departed) continue;
    members.push_back({node.node, node.name, node.cluster_address, node.s3_address,
                       node.admin_address, node.is_voter});
  }
  return members;
}

}  // namespace predastore::cluster
