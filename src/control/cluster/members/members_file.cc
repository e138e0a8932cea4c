#include "cluster/members/members_file.h"

#include <utility>

#include "base/codec.h"
#include "raft/sealed.h"
#include "telemetry/log.h"

namespace predastore::cluster {
namespace {

constexpr std::string_view kMembersMagic = "PSF1";
constexpr std::size_t kMembersFileMaxBytes = std::size_t{4} << 20U;

}  // namespace

std::string encode_known_members(const KnownMembers& members) {
  Encoder body;
  body.raw(members.cluster.span()).le(members.growth.group).le(members.growth.index);
  for (const NodeEntry& node : members.nodes) {
    body.le(node.id.value()).string(node.name).string(node.cluster_address);
    body.string(node.s3_address).string(node.admin_address);
  }
  return raft::sealed(kMembersMagic, body.str());
}

Result<KnownMembers> decode_known_members(ByteSpan bytes) {
  Decoder in = raft::unsealed(kMembersMagic, bytes);
  const ByteSpan cluster = in.raw(sizeof(ClusterId));
  KnownMembers members;
  members.growth.group = in.le<std::uint64_t>();
  members.growth.index = in.le<std::uint64_t>();
  while (in.ok() && !in.finished()) {
    NodeEntry& node = members.nodes.emplace_back();
    node.id = NodeId{in.le<std::uint64_t>()};
    node.name = in.string();
    node.cluster_address = in.string();
    node.s3_address = in.string();
    node.admin_address = in.string();
    node.has_meta = false;  // only the configuration names founders
  }
  if (!in.ok()) return make_error(ErrorCode::Corruption, "invalid checksum or length");
  members.cluster = ClusterId::from(cluster);
  return members;
}

MembersFile::MembersFile(FileSystem& files, ClusterId cluster, const std::string& config_path)
    : files_(files),
      cluster_(cluster),
      path_(config_path.empty() ? "" : config_path + ".members") {}

Task<std::vector<NodeEntry>> MembersFile::load() {
  if (path_.empty()) co_return std::vector<NodeEntry>{};
  const auto bytes = co_await read_file(files_, path_, kMembersFileMaxBytes);
  auto members = bytes ? decode_known_members(*bytes) : Result<KnownMembers>{bytes.error()};
  if (members && members->cluster == cluster_) {
    exists_ = true;
    growth_ = members->growth;
    stored_ = bytes->text();
    co_return std::move(members->nodes);
  }
  if (!members && members.error().code != ErrorCode::NotFound) {
    exists_ = true;
    telemetry::log_warn("failed to read the members file",
                        {{"file", path_}, {"error", members.error().to_string()}});
  }
  co_return std::vector<NodeEntry>{};
}

Task<void> MembersFile::store(std::vector<NodeRecord> nodes) {
  KnownMembers members;
  members.cluster = cluster_;
  members.growth = growth_;
  for (const NodeRecord& node : nodes) {
    members.nodes.push_back(
        {node.node, node.name, node.cluster_address, node.s3_address, node.admin_address, false});
  }
  std::string encoded = encode_known_members(members);
  if (path_.empty() || encoded == stored_) co_return;
  Buffer bytes = Buffer::copy_of(encoded);
  const auto written = co_await write_file_durably(files_, path_, std::move(bytes));
  if (written) {
    exists_ = true;
    stored_ = std::move(encoded);
    write_error_.clear();
    if (on_change) on_change();
  } else if (std::exchange(write_error_, written.error().to_string()).empty()) {
    telemetry::log_warn("failed to write the members file",
                        {{"file", path_}, {"error", write_error_}});
  }
}

}  // namespace predastore::cluster
