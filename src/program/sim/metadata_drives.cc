#include "sim/metadata_drives.h"

#include <algorithm>
#include <set>

#include "raft/copies/copies.h"
#include "sim/node_program.h"

namespace predastore::sim {
namespace {

constexpr const char* kDataDrivesName = "drives";  // in the data directory

}  // namespace

std::string MetadataDrives::directory(std::size_t machine) const {
  return node_at(cluster_.life(machine)).config().data_dir;
}

bool MetadataDrives::has_spare_copy(std::size_t machine) const {
  const raft::Copies* const copies = node_at(cluster_.life(machine)).copies();
  return copies != nullptr && copies->status().drives_to_spare > 0;
}

bool MetadataDrives::has_spare_voter(std::size_t machine) const {
  const raft::GroupStatus group = node_at(cluster_.life(machine)).replica().group();
  std::set<NodeId> voters;
  for (const raft::MemberStatus& each : group.members) {
    if (!each.member.is_voter) continue;
    const std::size_t voter = each.member.node.value() - 1;
    if (!cluster_.is_up(voter)) return false;
    const raft::GroupStatus known = node_at(cluster_.life(voter)).replica().group();
    if (!std::ranges::equal(group.members, known.members, {}, &raft::MemberStatus::member,
                            &raft::MemberStatus::member))
      return false;
    voters.insert(each.member.node);
  }
  return voters.size() >= 3;
}

bool MetadataDrives::depends_on_data_drives(std::size_t machine) const {
  const std::string active = directory(machine);
  return active != NodeProgram::kDataDirectory ||
         std::ranges::count(cluster_.disk(machine).file_paths(), active + raft::kHasCopiesFile) > 0;
}

bool MetadataDrives::has_standalone_record(std::size_t machine) const {
  const SimDisk& disk = cluster_.disk(machine);
  const auto is_standalone = [&disk](const node::DriveEntry& drive) {
    const std::string bytes = disk.contents_of(drive.directory + "/metadata/record");
    const auto record = raft::decode_copy_record(as_bytes(bytes));
    return record && !record->agreed.whole.empty() && !record->agreed.has_other_nodes();
  };
  return std::ranges::any_of(node::drives_of(node_at(cluster_.life(machine)).config()),
                             is_standalone);
}

bool MetadataDrives::has_snapshot(std::size_t machine) const {
  return snapshots_.contains({machine, directory(machine)});
}

void MetadataDrives::take_snapshot(std::size_t machine) {
  const std::string active = directory(machine);
  snapshots_[{machine, active}] = cluster_.disk(machine).copy_entries(active, kDataDrivesName);
}

void MetadataDrives::roll_back(std::size_t machine) {
  PREDA_ASSERT(has_snapshot(machine));
  replace(machine, snapshots_.extract({machine, directory(machine)}).mapped());
}

void MetadataDrives::lose(std::size_t machine) { replace(machine, nullptr); }

// The data directory shares the disk of the first drive, as drives::plan_copies() assumes.
void MetadataDrives::lose_with_shards(std::size_t machine) {
  const std::string active = directory(machine);
  const std::string drive = active == NodeProgram::kDataDirectory
                                ? NodeProgram::drive_directory(0)
                                : active.substr(0, active.rfind("/metadata/"));
  lose(machine);
  cluster_.disk(machine).wipe(drive);
}

void MetadataDrives::replace(std::size_t machine, const std::shared_ptr<SimDisk::Inode>& contents) {
  const std::string active = directory(machine);
  cluster_.kill(machine, Cluster::Death::process);
  cluster_.disk(machine).replace_entries(active, contents, kDataDrivesName);
}

}  // namespace predastore::sim
