#include "drives/drive_owner.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "base/text.h"
#include "cluster/members/members_file.h"
#include "drives/saved_files.h"

namespace predastore::drives {
namespace {

using OwnerNames = std::vector<node::NodeEntry>;

void add_owner_names(const std::string& members_file, OwnerNames& names) {
  const auto text = node::load_text(members_file);
  if (!text) return;
  if (const auto known = cluster::decode_known_members(as_bytes(*text)))
    names.insert(names.end(), known->nodes.begin(), known->nodes.end());
}

void add_owner_names(const OwnedDirectory& directory, OwnerNames& names) {
  const std::string& path = directory.path;
  for (const std::string& parent :
       {path, path + kSavedDirectory, path + "/drives/0" + kSavedDirectory})
    add_owner_names(parent + "/" + kMembersFile, names);
}

std::string name_of_owner(const OwnerNames& names, NodeId owner) {
  const auto found = std::ranges::find(names, owner, &node::NodeEntry::id);
  return found != names.end() ? found->name : fmt::format("{:016x}", owner.value());
}

}  // namespace

Error foreign_disk_error(const node::Config& config, const OwnedDirectory& found) {
  OwnerNames names = config.nodes;
  add_owner_names(config.path + ".members", names);
  add_owner_names(found, names);
  return make_error(ErrorCode::Conflict,
                    fmt::format("{0} belongs to node {1}, but this is node {2}. Move the disk back "
                                "to node {1}, which may need its data",
                                found.path, name_of_owner(names, found.owner), config.node_name));
}

Error different_nodes_error(const OwnedDirectory& first, const OwnedDirectory& second) {
  OwnerNames names;
  add_owner_names(first, names);
  add_owner_names(second, names);
  return make_error(ErrorCode::Conflict,
                    fmt::format("{} and {} belong to different nodes, {} and {}. Move each disk "
                                "back to its node, and check the mounts",
                                first.path, second.path, name_of_owner(names, first.owner),
                                name_of_owner(names, second.owner)));
}

}  // namespace predastore::drives
