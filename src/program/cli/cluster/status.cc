#include "admin/api/status.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <set>
#include <thread>

#include "cli/bench/options.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_command.h"
#include "cli/cluster/status_view.h"
#include "cli/counted.h"
#include "cli/drives/drive_state.h"
#include "cli/table.h"
#include "cli/targets/target_output.h"
#include "cli/terminal.h"
#include "env/host.h"
#include "model/bulk_transport.h"
#include "model/feature_level.h"

namespace predastore::cli {

namespace {

constexpr Duration kStatusPollMin = 200ms;
constexpr Duration kStatusPollMax = 2s;
// A server that exits during the TLS handshake can look like a single denial.
constexpr int kStatusDenialsMax = 2;

std::string upper(std::string text) {
  for (char& c : text) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return text;
}

void add_node_row(Table& table, const api::NodeStatus& node) {
  const bool is_up = node.state == "up";
  const char* absence = node.running == true ? "NO LINK" : node.unused == true ? "unused" : "DOWN";
  const std::string state = !is_up           ? absence
                            : !node.drive_ok ? "DRIVE"
                            : node.leader    ? "up, leader"
                                             : "up";
  std::string used = "-";
  if (is_up) {
    used = size_text(node.used_bytes) + " of " + size_text(node.capacity_bytes);
  }
  table.add(node.name, node.cluster_address, node.s3_address, state, used);
}

// A node with one good drive needs no lines about it.
void add_drive_rows(Table& table, const api::NodeStatus& node,
                    const std::vector<api::Problem>& problems) {
  for (const api::DriveStatus& drive : node.drives) {
    const std::string state = drive_state_text(drive, node.name, problems);
    const bool is_new = !drive.reconciled;
    if (node.drives.size() == 1 && state == "ok" && !is_new && !drive.pool) continue;
    std::string shown = is_new && state == "ok" ? "new" : state;
    if (state == "rebuilding") shown += fmt::format(" {} %", drive.rebuilt_per_cent.value_or(0));
    if (drive.given_up) shown = "lost";
    table.add("", drive.place, drive.pool ? "pool " + *drive.pool : "", shown,
              size_text(drive.used_bytes) + " of " + size_text(drive.capacity_bytes));
  }
}

// Nothing, as long as there is no level to rise to.
std::string upgrade_line(const api::Status& all) {
  if (!all.upgrade) return {};
  const api::Upgrade& upgrade = *all.upgrade;
  const std::uint32_t level = all.feature_level.value_or(0);
  if (!upgrade.waits_for.empty())
    return fmt::format("upgrade  feature level {}{}; the next level requires an upgrade of {}\n",
                       level, upgrade.held ? ", held" : "", fmt::join(upgrade.waits_for, ", "));
  const std::uint32_t next = upgrade.next_level.value_or(0);
  if (next == 0) return {};
  if (upgrade.held)
    return fmt::format("upgrade  feature level {}, held; all nodes support {}\n", level, next);
  const std::int64_t minutes = (upgrade.seconds_left.value_or(0) + 59) / 60;
  return fmt::format("upgrade  feature level {}, {} in {} h {} min; no downgrade after that\n",
                     level, next, minutes / 60, minutes % 60);
}

// A reason or warning with its advice, unless `advised` shows that the advice has been printed.
std::string problem_lines(const api::Status& all, std::string_view label, const std::string& text,
                          std::set<std::string>& advised) {
  const auto problem = std::ranges::find(all.problems, text, &api::Problem::text);
  std::string advice;
  std::string code;
  if (problem != all.problems.end() && problem->code != "other") {
    if (problem->severity == "unknown") label = "unknown";
    advice = fmt::format("  next   {}\n", problem->next_step);
    if (problem->command) advice += fmt::format("         {}\n", *problem->command);
    code = fmt::format("  code   {}{}\n", problem->code,
                       problem->resource.empty() ? "" : " " + problem->resource);
  }
  return fmt::format("{:<9}{}\n{}{}", label, text, advised.insert(advice).second ? advice : "",
                     code);
}

std::string check_lines(const api::Status& all) {
  std::string out;
  std::set<std::string> advised;
  for (const std::string& text : all.reasons) out += problem_lines(all, "reason", text, advised);
  for (const std::string& text : all.warnings) out += problem_lines(all, "warning", text, advised);
  for (const api::Problem& problem : all.muted)
    out += fmt::format("muted    {} {} until {} UTC: {}\n", problem.code, problem.resource,
                       time_text(problem.muted_until_ms.value_or(0)), problem.text);
  if (all.state == "degraded" && all.reasons.empty() && !all.muted.empty())
    out += "  note   A mute does not restore redundancy, so the cluster stays degraded.\n";
  for (const api::FailingTask& task : all.failing_tasks)
    out += fmt::format("task     \"{}\" failed its last run on node {}: {}\n", task.name, task.node,
                       task.error);
  return out;
}

// An operator mutes the warning of a write-off after deleting the affected objects.
const char* readability_text(const api::Status& all) {
  if (!all.readable) return "NOT all data readable";
  for (const api::Problem& problem : all.problems) {
    if (problem.code == "key_written_off") return "data readable EXCEPT under written-off keys";
  }
  return "all data readable";
}

std::string packet_loss_hint(const api::Status& all) {
  const auto loss = [](const api::NodeStatus& node) { return node.quic_loss_permille.value_or(0); };
  const api::NodeStatus& worst = *std::ranges::max_element(all.nodes, {}, loss);
  if (loss(worst) == 0) return {};
  return fmt::format(
      "  hint   node {} retransmits {:.1f}% of its packets; the fault may be at a peer.\n"
      "         TCP is usually faster on lossy links. Open the cluster port for it, then run:\n"
      "         predastore cluster set --bulk-transport tcp\n",
      worst.name, loss(worst) / 10.0);
}

// Empty for a single node, and for servers that do not report the transport.
std::string transport_line(const api::Status& all) {
  const auto count = [&all](const char* transport) {
    return std::ranges::count_if(all.nodes, [transport](const api::NodeStatus& node) {
      return node.bulk_transport == transport;
    });
  };
  const auto over_tcp = count("tcp") + count("tcp-unencrypted");
  const auto reporting = count("quic") + over_tcp + count("mixed");
  const bool is_unencrypted = std::ranges::any_of(
      all.nodes, [](const auto& node) { return node.bulk_unencrypted == true; });
  if (reporting == 0 || (all.nodes.size() < 2 && !is_unencrypted)) return {};
  if (count("quic") == reporting) return "shards   transferred over QUIC\n" + packet_loss_hint(all);
  std::string lines = "shards   transferred over TCP";
  if (over_tcp < reporting)
    lines += fmt::format("; {} of {} nodes fall back to QUIC", reporting - over_tcp, reporting);
  if (is_unencrypted) lines += fmt::format("\n  risk   NOT ENCRYPTED: {}", kUnencryptedLaneRisk);
  return lines + "\n";
}

std::string journal_line(const api::Status& all) {
  // A node without a leader reports no level.
  const bool is_serving = all.feature_level >= static_cast<std::uint32_t>(kLowestServedLevel);
  if (!all.journal)
    return is_serving ? "journal  the leader has not reported a recovery point\n" : "";
  if (!all.journal->recovery_point_ms)
    return "journal  no recovery point until a checkpoint of the metadata is complete\n";
  return fmt::format("journal  recovery point {} UTC{}\n",
                     time_text(*all.journal->recovery_point_ms),
                     all.journal->encrypted ? "; a restore needs the default master key" : "");
}

std::string standby_lines(const api::Status& all) {
  const auto progress = [](const auto& copy) {
    if (!copy.complete_until_ms) return copy.state;
    return fmt::format("{}, complete until {} UTC", copy.state, time_text(*copy.complete_until_ms));
  };
  std::string out;
  if (all.standby)
    out = fmt::format("role     standby of {}: {}\n", all.standby->source, progress(*all.standby));
  for (const api::StandbyContact& each : all.standbys)
    out += fmt::format("standby  {}: {}; last contact {} UTC\n", each.id, progress(each),
                       time_text(each.contact_ms));
  return out;
}

std::string drain_line(const api::Status& all) {
  std::vector<std::string> names;
  for (const api::NodeStatus& node : all.nodes) {
    if (node.membership == "draining") names.push_back(node.name);
  }
  if (names.empty()) return {};
  return fmt::format("drain    no new data goes to {}; see `predastore job ls`\n",
                     fmt::join(names, ", "));
}

// Equal nodes also strand a little space, which needs no action.
bool is_much_stranded(const api::Capacity& capacity) {
  return capacity.stranded_bytes.value_or(0) > capacity.usable_bytes / 20;
}

std::string space_lines(const api::Capacity& capacity, const std::string& rs,
                        const api::Status& all) {
  if (!capacity.writable_bytes) return "unknown\n";
  std::string out = fmt::format("{} writable with {}", size_text(*capacity.writable_bytes), rs);
  if (capacity.limiting_node && all.nodes.size() > 1)
    out += ", limited by node " + *capacity.limiting_node;
  if (is_much_stranded(capacity))
    out += fmt::format("; {} stranded", size_text(capacity.stranded_bytes.value_or(0)));
  if (const std::uint64_t bytes = capacity.reclaimable_bytes.value_or(0); bytes > 0)
    out += fmt::format("; counts {} of reclaimable drive space", size_text(bytes));
  out += "\n";
  const bool has_warning =
      std::ranges::count(all.problems, "balancing_available", &api::Problem::code) > 0;
  if (capacity.balancing_gain_bytes && !has_warning)
    out += fmt::format("  hint   to gain about {}, run: predastore cluster set --balancing on\n",
                       size_text(*capacity.balancing_gain_bytes));
  if (capacity.pinned_nodes && is_much_stranded(capacity))
    out += fmt::format(
        "  hint   balancing keeps the weight of {}; see `predastore ring assign NODE "
        "--auto-weight`\n",
        fmt::join(*capacity.pinned_nodes, ", "));
  return out;
}

std::string capacity_lines(const api::Status& all) {
  if (!all.pools)
    return all.capacity.writable_bytes ? "space    " + space_lines(all.capacity, all.rs, all) : "";
  std::string out;
  for (const api::PoolStatus& pool : *all.pools) {
    out += fmt::format("pool     {}: {}", pool.name,
                       pool.state == "healthy" ? pool.state : upper(pool.state));
    if (pool.full)
      out += pool.overflows_to ? ", full, overflows to " + *pool.overflows_to : ", FULL";
    // A cause after "nothing more" would repeat one of the reasons.
    const std::string may_fail =
        pool.may_fail.starts_with("nothing more") ? "nothing more" : pool.may_fail;
    out += pool.in_use ? "; may fail " + may_fail : "; unused: no bucket or class selects it";
    out += "\n  space  " + space_lines(pool.capacity, pool.rs, all);
  }
  return out;
}

int exit_code_of(const std::string& state) {
  if (state == "healthy") return kExitOk;
  return state == "degraded" ? kExitDegraded : kExitUnavailable;
}

struct StatusDenial {
  bool denied = false;  // a certificate was rejected
};
BOOST_DESCRIBE_STRUCT(StatusDenial, (), (denied))

// What scripts get when no node answers: the same keys, nothing claimed.
std::string nobody_answers(const node::Config& config, const StatusAnswer& answer) {
  SilentStatus silent{.reasons = answer.problems, .answered = false};
  for (const node::NodeEntry& entry : config.nodes)
    silent.nodes.push_back(
        {entry.name, "down", entry.cluster_address, entry.s3_address, entry.admin_address});
  if (answer.is_denied) return patch_json(encode_json(silent), StatusDenial{true});
  return encode_json(silent);
}

// Patching the text keeps the fields of newer servers.
struct StatusPatch {
  std::vector<std::string> warnings{};
  std::vector<api::FailingPath> failing_paths{};
};
BOOST_DESCRIBE_STRUCT(StatusPatch, (), (warnings, failing_paths))

std::string with_warnings(const std::string& text, const std::vector<std::string>& warnings) {
  StatusPatch patch;
  (void)decode_json(text, patch);
  patch.warnings.insert(patch.warnings.end(), warnings.begin(), warnings.end());
  return patch_json(text, patch);
}

int print_cluster_status(const ClusterChoice& cluster, const node::Config& config,
                         const StatusAnswer& answer) {
  std::string json = status_json(config, answer);
  if (cluster.is_json()) {
    while (!json.empty() && json.back() == '\n') json.pop_back();
    fmt::print("{}\n", printable_json(json));
  } else {
    fmt::print("{}", status_text(json));
  }
  return exit_code_of(answer.state);
}

// Returns false after the timeout. Long waits poll less often: each node queries all others.
bool sleep_before_poll(Duration elapsed, Duration timeout) {
  if (elapsed >= timeout) return false;
  const Duration interval = std::clamp(elapsed / 10, kStatusPollMin, kStatusPollMax);
  std::this_thread::sleep_for(std::min(interval, timeout - elapsed));
  return true;
}

int run_status(const ClusterChoice& cluster, const std::optional<std::string>& wait) {
  const auto timeout = bench::parse_duration(wait.value_or("0"));
  if (!timeout)
    return fail(
        kExitUsage,
        "--wait must be a number of seconds, or have one unit of ms, s, m, h or d, up to 7d");
  ProductionHost host{1};
  Clock& clock = host.environment().clock;
  const Instant start = clock.now();
  const auto keep_waiting = [&] { return sleep_before_poll(clock.now() - start, *timeout); };
  const std::string timed_out =
      fmt::format("timed out after {:g} s waiting for a healthy cluster", *timeout / 1.0s);
  if (wait && is_cluster_absent(cluster.config_file, cluster.directory)) {
    // The path may also be wrong.
    if (const auto config = config_of_cluster(cluster.config_file, cluster.directory); !config)
      fmt::print(stderr, "waiting for a server: {}\n", printable_lines(config.error().detail));
  }
  while (wait && is_cluster_absent(cluster.config_file, cluster.directory)) {
    if (keep_waiting()) continue;
    const auto config = config_of_cluster(cluster.config_file, cluster.directory);
    if (!config) return fail(kExitNotFound, timed_out + ": " + config.error().detail);
  }
  for (int denials = 0;;) {
    // A starting server can change the addresses in its configuration.
    const auto config = config_of_cluster(cluster.config_file, cluster.directory);
    if (!config) {
      const bool is_absent = config.error().code == ErrorCode::NotFound;
      return fail(is_absent ? kExitNotFound : kExitConfig, config.error().detail);
    }
    PREDA_TRY_EXIT(kExitConfig, const StatusAnswer answer, ask_status(host, *config));
    if (!wait || answer.state == "healthy") return print_cluster_status(cluster, *config, answer);
    denials = answer.is_denied ? denials + 1 : 0;
    if (denials < kStatusDenialsMax && keep_waiting()) continue;
    const int code = print_cluster_status(cluster, *config, answer);
    std::fflush(stdout);
    if (!answer.is_denied) return fail(code, timed_out + "; the status shows the reasons");
    return fail(
        code,
        "access to the admin API was denied. Check the certificates with `predastore cert show`");
  }
}

// Ends the first line. A single node has no node failures to count.
std::string tolerance_text(const api::Status& all) {
  constexpr std::string_view kNoNode = "; no node";
  const bool is_single = all.nodes.size() == 1;
  std::string out;
  if (all.readable && is_single)
    out = fmt::format(" ({})", all.rs);
  else if (all.readable)
    out = fmt::format(" ({}, can lose {} more{})", all.rs, all.failures_left.value_or(0),
                      all.drive_failures_left > all.failures_left ? " of the nodes" : "");
  std::string parts = all.may_fail;
  if (parts.empty()) return out;
  if (constexpr std::string_view kNoMore = "nothing more"; parts.starts_with(kNoMore))
    return fmt::format("{}\nno further node or drive may fail{}", out,
                       parts.substr(kNoMore.size()));
  if (const std::size_t at = parts.find(kNoNode);
      is_single && at != std::string::npos && parts.find("; no node yet") != at)
    parts.erase(at, kNoNode.size());
  return fmt::format("{}\n{} {}", out,
                     is_single && parts.starts_with("any ") ? "survives the loss of" : "may fail",
                     parts);
}

std::string rebuild_line(const api::Status& all) {
  if (!all.drive_rebuild_seconds) return {};
  const char* fit = "";
  if (const auto fits = all.drive_rebuild_fits)
    fit = *fits ? "; fits on the other drives" : "; does not fit until the drive is replaced";
  return fmt::format("rebuild  about {} for a failed drive, under client load{}\n",
                     duration_text(static_cast<double>(*all.drive_rebuild_seconds)), fit);
}

// Nodes of the earlier release may still serve clients, but this one cannot judge the data.
std::string upgrade_text(const api::Status& all) {
  Table table{"NODE", "ADDRESS", "S3", "STATE", "USED"};
  for (const api::NodeStatus& node : all.nodes) add_node_row(table, node);
  return fmt::format(
             "cluster  {}  {} of {} nodes up, waiting for the upgrade\nraft     leader {}, term "
             "{}\n",
             upper(all.state), all.nodes_up, all.nodes.size(), all.leader.value_or("none"),
             all.term) +
         table.text() + check_lines(all);
}

}  // namespace

std::string status_json(const node::Config& config, const StatusAnswer& answer) {
  return with_warnings(answer.json.empty() ? nobody_answers(config, answer) : answer.json,
                       answer.warnings);
}

std::string status_text(const std::string& text) {
  api::Status all;
  if (!decode_json(text, all, {.filter = printable}))
    return "the admin API returned invalid JSON\n";
  if (decode_response<StatusDenial>(text).denied)
    return "cluster  UNKNOWN  a certificate was rejected, so no node has reported the state\n" +
           check_lines(all) +
           "  next   Check the certificates with `predastore cert show`, or select another one\n"
           "         with PREDASTORE_OPERATOR.\n";
  if (awaits_upgrade(all)) return upgrade_text(all);
  const bool is_silent = !decode_response<SilentStatus>(text).answered.value_or(true);
  const char* data = is_silent ? "no node is reachable, so the state of the data is unknown"
                               : readability_text(all);
  std::string out = fmt::format("cluster  {}  {} of {} nodes up, {}", upper(all.state),
                                all.nodes_up, all.nodes.size(), data);
  out += tolerance_text(all);
  out += fmt::format("\nraft     leader {}, term {}\n", all.leader.value_or("none"), all.term);
  if (!is_silent && !all.readable && all.ring_epoch == 0)
    out += "data     unknown until the metadata has a quorum\n";
  else if (!is_silent)
    out += fmt::format("data     {}, {} pending repair\n", counted(all.objects, "object"),
                       counted(all.repair_pending, "chunk"));
  out += capacity_lines(all);
  if (all.lifecycle)
    out += fmt::format("rules    lifecycle {}, {} of {} buckets have work due\n",
                       all.lifecycle->state, all.lifecycle->buckets_due, all.lifecycle->buckets);
  if (all.notifications) out += notification_line(*all.notifications);
  out += rebuild_line(all);
  out += journal_line(all);
  out += standby_lines(all);
  out += transport_line(all);
  out += drain_line(all);
  out += upgrade_line(all);
  Table table{"NODE", "ADDRESS", "S3", "STATE", "USED"};
  for (const api::NodeStatus& node : all.nodes) {
    add_node_row(table, node);
    add_drive_rows(table, node, all.problems);
  }
  return out + table.text() + check_lines(all);
}

void add_status_command(Command& root) {
  ClusterCommand status{root, "status",
                        "Show cluster health, redundancy, nodes and pending repairs"};
  auto& wait = status.state<std::optional<std::string>>();
  status.runs(run_status, wait);
  status
      .option_as<std::string>("--wait", wait,
                              "Wait up to this long for a healthy cluster, such as 90 or 5m")
      .value_name("SECONDS");
  status.footer(
      "One node runs the health checks, with the reports of all others.\n"
      "--wait also waits for a server that is starting, and prints only the last status.\n"
      "Exit codes: 0 healthy, 10 degraded, 11 unavailable.\n\n"
      "EXAMPLES\n"
      "    predastore status\n"
      "    predastore status --wait 120\n"
      "    predastore status --output json --dir /tmp/five | jq .failures_left\n"
      "    predastore status --config /etc/predastore/predastore.toml\n\n"
      "SEE ALSO\n"
      "  predastore health mute, predastore debug bundle");
}

}  // namespace predastore::cli
