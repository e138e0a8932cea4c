#include "procedures/start/first_node.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>

#include "base/host_port.h"
#include "base/shell_word.h"
#include "env/directory_lock.h"
#include "model/rs_scheme.h"

namespace predastore::procedures {
namespace {

constexpr const char* kMark = ".predastore-begun";
constexpr std::array kFiles = {"ca.pem",        "ca.key",   "operator.pem", "operator.key",
                               "root_key.toml", "node.pem", "node.key"};

Result<void> prepare(ConfigFiles& disk, const std::string& directory,
                     const std::vector<std::string>& expected) {
  if (is_incomplete_node(disk, directory, expected)) {
    for (const char* const name : kFiles) {
      PREDA_CHECK(disk.remove(directory + "/" + name));
    }
    return disk.sync_directory(directory);  // the mark must be durable before the keys
  }
  if (disk.exists(directory + "/predastore.toml"))
    return make_error(
        ErrorCode::AlreadyExists,
        fmt::format("a cluster already exists: {0} has files of an existing node. Nothing was "
                    "changed. Check it with `predastore status --dir {0}`",
                    shell_word(directory)));
  PREDA_TRY(const std::string other, find_unexpected_entry(disk, directory, expected));
  if (!other.empty())
    return make_error(
        ErrorCode::AlreadyExists,
        fmt::format("{} is not empty: it has files, such as \"{}\". Use an empty or new directory",
                    directory, other));
  return disk.create(directory + "/" + kMark, {}, kPrivateFile);
}

// Compares everything except the ids, which are random.
bool has_same_settings(ConfigFiles& disk, const std::string& directory, NodeFiles files) {
  const std::string path = directory + "/" + files.config_name;
  const auto text = disk.load(path);
  if (!text) return false;
  const std::optional<node::Config> stored = node::check_config(*text, path).config;
  if (!stored) return false;
  files.cluster = stored->cluster_id;
  files.node.id = stored->node_id;
  files.node.has_meta = true;
  files.ca_pem = files.root_key = "";
  return config_text(files) == *text;
}

Result<void> check(const FirstNode& wanted) {
  if (wanted.address.s3_port == wanted.address.admin_port)
    return make_error(
        ErrorCode::InvalidArgument,
        fmt::format("S3 and the admin API cannot share port {}. Choose another S3 port",
                    wanted.address.s3_port));
  if (!wanted.rs || wanted.rs->width() == 1) return {};
  return make_error(ErrorCode::InvalidArgument,
                    fmt::format("{} needs {} nodes, but a new cluster has one. Omit --rs: the "
                                "scheme then grows with the cluster, to 2+1 with three nodes",
                                to_text(*wanted.rs), wanted.rs->width()));
}

// New buckets start in the pool `default`, or without one in the pool of the first drive.
std::uint32_t count_drives_for_buckets(const std::vector<node::DriveEntry>& sections) {
  if (sections.empty()) return 1;
  std::map<Pool, std::uint32_t> counts;
  for (const node::DriveEntry& drive : sections) ++counts[drive.pool.value_or(Pool{})];
  return counts[counts.contains(Pool{}) ? Pool{} : sections.front().pool.value_or(Pool{})];
}

}  // namespace

bool is_unfinished_first_node(ConfigFiles& disk, const std::string& directory) {
  return disk.exists(directory + "/" + kMark);
}

// The mark alone is no proof: an older release may have left it in a node that has served since.
bool is_incomplete_node(ConfigFiles& disk, const std::string& directory,
                        std::vector<std::string> expected) {
  if (!is_unfinished_first_node(disk, directory)) return false;
  expected.insert(expected.end(), kFiles.begin(), kFiles.end());
  expected.emplace_back(kMark);
  const auto other = find_unexpected_entry(disk, directory, expected);
  return other && other->empty();
}

Result<void> finish_first_node(ConfigFiles& disk, const std::string& directory) {
  if (!is_unfinished_first_node(disk, directory)) return {};
  PREDA_CHECK(disk.sync_directory(directory));  // a killed process may not have synced its rename
  return disk.remove(directory + "/" + kMark);
}

Result<void> make_first_node(ConfigFiles& disk, const FirstNode& wanted) {
  PREDA_CHECK(check(wanted));
  NodeFiles files;
  files.node = entry_at(wanted.address, wanted.name);
  if (wanted.id) files.node.id = *wanted.id;
  files.needs_root_key = wanted.generates_key;
  files.data_dir = wanted.data_dir;
  files.is_rs_automatic = !wanted.rs;
  files.drives = wanted.pools.sections(wanted.data_dir);
  files.node.drives = count_drives_for_buckets(files.drives);
  files.rs = wanted.rs.value_or(automatic_rs(files.node.drives));
  if (wanted.source_rs && *wanted.source_rs != files.rs) {
    if (wanted.source_rs->width() > files.node.drives)
      return make_error(ErrorCode::InvalidArgument,
                        fmt::format("MinIO's scheme {} needs {} drives in one pool. Convert the "
                                    "volumes without pools",
                                    to_text(*wanted.source_rs), wanted.source_rs->width()));
    files.rs = *wanted.source_rs;
    files.is_rs_automatic = false;
  }
  files.metadata_copies = node::copies_for(files.rs, files.node.drives);
  files.region = wanted.region;
  files.initial_bulk_transport = wanted.bulk_transport.value_or("");
  PREDA_TRY(const HostPort at, parse_host_port(files.node.cluster_address));
  PREDA_CHECK(disk.create_directories(wanted.directory));
  PREDA_TRY(const Descriptor lock, lock_for_setup(disk, wanted.directory));
  if (is_unfinished_first_node(disk, wanted.directory) &&
      has_same_settings(disk, wanted.directory, files))
    return disk.sync_directory(wanted.directory);
  PREDA_CHECK(prepare(disk, wanted.directory, wanted.expected_entries));
  const Founder founder{wanted.directory, at.host, std::move(files)};
  return write_new_cluster(disk, wanted.directory, {founder}, wanted.cluster);
}

}  // namespace predastore::procedures
