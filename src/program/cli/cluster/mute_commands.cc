#include "admin/api/status.h"
#include "cli/bench/options.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_command.h"
#include "cli/table.h"

namespace predastore::cli {
namespace {

Result<std::int64_t> parse_mute_seconds(const std::string& text) {
  const auto duration = bench::parse_duration_up_to(text, std::chrono::days{365});
  // A number without a unit would mean seconds.
  if (!duration || *duration < 1s || text.find_first_of("smhd") == std::string::npos)
    return make_error(ErrorCode::InvalidArgument,
                      "--for needs a time from 1 second to 365 days, such as 30m, 12h or 7d");
  return std::int64_t{*duration / 1s};
}

void print_mutes(const api::MuteList& list) {
  if (list.mutes.empty()) return fmt::print("no problem is muted\n");
  Table table{"CODE", "RESOURCE", "SEVERITY", "MUTED UNTIL (UTC)"};
  for (const api::Mute& mute : list.mutes)
    table.add(mute.code, mute.resource, mute.severity, time_text(mute.until_ms));
  table.print();
}

// `health` accepts --config and --dir too, before the name of the subcommand.
template <class Request>
Request& send_mute_request(ClusterCommand& command, api::Endpoint<Request, api::MuteList> endpoint,
                           const std::string& config_file, const std::string& directory) {
  auto& request = command.state<Request>();
  command.runs([endpoint, &request, &config_file, &directory](ClusterChoice cluster) {
    if (cluster.config_file.empty() && cluster.directory.empty())
      cluster = {config_file, directory, cluster.output};
    return call_cluster(cluster, endpoint, {}, request).print(cluster, print_mutes);
  });
  command.option("CODE", request.code, "The code that `predastore status` shows").required();
  command.option("RESOURCE", request.resource, "Select one of the resources that it shows")
      .non_empty();
  return request;
}

}  // namespace

void add_mute_commands(Command& health, const std::string& config_file,
                       const std::string& directory) {
  ClusterCommand mute{health, "mute", "Mute a current problem, or a planned node_down, for a time"};
  api::MuteRequest& request = send_mute_request(mute, api::kMuteCheck, config_file, directory);
  mute.parsed("--for", request.seconds, parse_mute_seconds, "Mute for this long, such as 2h or 7d")
      .required();
  mute.footer(
      "A muted problem raises no alert. A cluster with reduced redundancy stays degraded.\n"
      "For planned work, you can mute node_down for a node that still runs.\n\n"
      "EXAMPLES\n"
      "    predastore health mute drive_near_full --for 3d\n"
      "    predastore health mute node_down n3 --for 2h");
  ClusterCommand unmute{health, "unmute", "End the mute of a problem"};
  send_mute_request(unmute, api::kUnmuteCheck, config_file, directory);
  unmute.footer("EXAMPLES\n    predastore health unmute node_down");
}

}  // namespace predastore::cli
