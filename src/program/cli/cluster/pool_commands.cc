#include <fmt/format.h>
#include <fmt/ranges.h>

#include "admin/api/pools.h"
#include "base/size_text.h"
#include "base/text.h"
#include "cli/cluster/cluster_command.h"
#include "cli/table.h"
#include "model/pool.h"

namespace predastore::cli {
namespace {

std::string list_cell(const std::vector<std::string>& names) {
  return names.empty() ? "-" : fmt::format("{}", fmt::join(names, ","));
}

void print_pool_list(const api::PoolList& list) {
  Table table{"POOL",      numeric("NODES"),    numeric("DRIVES"),
              "PLACEMENT", numeric("RAW USED"), numeric("RAW SIZE"),
              "RS",        "OVERFLOW",          numeric("BUCKETS"),
              "CLASSES"};
  for (const api::PoolInfo& pool : list.pools)
    table.add(pool.name, pool.nodes, pool.drives, "by " + pool.placement,
              size_text(pool.raw_used_bytes), size_text(pool.raw_bytes), list_cell(pool.schemes),
              pool.overflow.value_or("none"), pool.buckets, list_cell(pool.classes));
  table.print();
  for (const api::PoolInfo& pool : list.pools) {
    if (pool.new_buckets) fmt::print("\nNew buckets start in the pool {}.\n", pool.name);
  }
}

Result<std::uint64_t> parse_pool_speed(const std::string& text) {
  if (const auto bytes = parse_size(text == "none" ? "0" : text)) return *bytes;
  return make_error(ErrorCode::InvalidArgument,
                    "--drive-speed must be a size such as 500MiB, or none");
}

int set_pool(const ClusterChoice& cluster, const std::string& name,
             const api::PoolRequest& request) {
  if (const auto pool = Pool::parse(name); !pool) return fail(kExitUsage, pool.error().detail);
  if (!request.overflow && !request.new_buckets && !request.drive_bytes_per_second)
    return fail(kExitUsage, "specify a setting to change, such as --overflow hdd");
  return call_cluster(cluster, api::kSetPool, {name}, request).print(cluster, print_pool_list);
}

}  // namespace

void add_pool_commands(Command& root) {
  Command group = root.group("pool", "Manage pools of drives, such as SSDs and HDDs");
  ClusterCommand{group, "ls", "List the pools"}.sends(api::kListPools, print_pool_list);

  ClusterCommand set{group, "set", "Change the settings of a pool"};
  auto& request = set.state<api::PoolRequest>();
  set.runs(set_pool, set.argument("NAME", "Pool name"), request);
  set.option("--overflow", request.overflow,
             "Write to this other pool while the pool is full, and move the data back later. With "
             "none (default), such writes fail with status 507");
  set.flag("--for-new-buckets", request.new_buckets, "Create new buckets in this pool");
  set.parsed("--drive-speed", request.drive_bytes_per_second, parse_pool_speed,
             "Specify the bytes per second of one drive, such as 2GiB, for repair and jobs. With "
             "none (default), the speed of `cluster set` applies");
  set.flag("--force", request.force, "Accept a pool that tolerates fewer node failures");
  group.footer(
      "A pool exists while a drive has its label. An object is stored in the pool of its\n"
      "storage class, or else in that of its bucket.\n\n"
      "EXAMPLES\n"
      "    predastore pool ls\n"
      "    predastore pool set ssd --overflow hdd\n\n"
      "SEE ALSO\n"
      "  predastore drive, predastore class, predastore bucket");
}

}  // namespace predastore::cli
