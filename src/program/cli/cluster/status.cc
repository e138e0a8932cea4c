#include "admin/api/status.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <map>
#include <thread>

#include "base/shell_word.h"
#include "cli/bench/options.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_command.h"
#include "cli/cluster/cluster_lookup.h"
#include "cli/cluster/status_screen.h"
#include "cli/cluster/status_space.h"
#include "cli/cluster/status_view.h"
#include "cli/counted.h"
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

// Nothing, as long as there is no level to rise to.
std::string upgrade_line(const api::Status& all) {
  if (!all.upgrade) return {};
  const api::Upgrade& upgrade = *all.upgrade;
  const std::uint32_t level = all.feature_level.value_or(0);
  if (!upgrade.waits_for.empty())
    return fmt::format(
        "upgrade  feature level {}{}; the next level requires an upgrade of {}{}\n", level,
        upgrade.held ? ", held" : "", fmt::join(upgrade.waits_for, ", "),
        upgrade.requested ? ", and then rises at once because of `--upgrade now`" : "");
  const std::uint32_t next = upgrade.next_level.value_or(0);
  if (upgrade.requested)
    return fmt::format(
        "upgrade  feature level {}; `--upgrade now` is pending, so it rises as soon as all nodes "
        "support a higher one\n",
        level);
  if (next == 0) return {};
  if (upgrade.held)
    return fmt::format("upgrade  feature level {}, held; all nodes support {}\n", level, next);
  const std::int64_t minutes = (upgrade.seconds_left.value_or(0) + 59) / 60;
  return fmt::format("upgrade  feature level {}, {} in {} h {} min; no downgrade after that\n",
                     level, next, minutes / 60, minutes % 60);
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

std::string drain_text(const std::string& node, const api::DrainStatus& drain) {
  if (drain.state == "done")
    return fmt::format("{0} is drained; remove it with `predastore node rm {0}`", node);
  if (!drain.job) return fmt::format("{} has no job that moves its data", node);
  return fmt::format("{} waits for job {} ({}); see `predastore job ls`", node, *drain.job,
                     drain.state);
}

std::string membership_lines(const api::Status& all) {
  std::map<std::string, std::vector<std::string>> names;
  for (const api::NodeStatus& node : all.nodes) {
    if (node.unused != true) names[node.membership.value_or("")].push_back(node.name);
  }
  std::string out;
  if (names.contains("draining"))
    out = fmt::format("drain    no new data goes to {}\n", fmt::join(names["draining"], ", "));
  for (const api::NodeStatus& node : all.nodes) {
    if (node.drain) out += fmt::format("         {}\n", drain_text(node.name, *node.drain));
  }
  if (names.contains("spare"))
    out += fmt::format(
        "spare    outside the ring, so no data goes to {}; see `predastore ring assign --help`\n",
        fmt::join(names["spare"], ", "));
  return out;
}

// Completes "may fail". Releases before 0.8.0 send only a phrase.
std::string may_fail_text(const auto& status) {
  if (!status.tolerance) return status.may_fail;
  const api::Tolerance& left = *status.tolerance;
  if (!left.reason) return left.summary.value_or("nothing more");
  return left.summary.value_or("nothing") + ": " + *left.reason;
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
  out += "\n" + forecast_line(capacity);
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
    out += pool.in_use ? "; may fail " + may_fail_text(pool)
                       : "; unused: no bucket or class selects it";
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
                         const StatusAnswer& answer, bool shows_all) {
  std::string json = status_json(config, answer);
  if (cluster.is_json()) {
    while (!json.empty() && json.back() == '\n') json.pop_back();
    fmt::print("{}\n", printable_json(json));
  } else {
    const auto location = locate_cluster(cluster.config_file, cluster.directory);
    fmt::print("{}", status_text(json, shows_all, location ? location->demo_directory : ""));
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

int run_status(const ClusterChoice& cluster, const std::optional<std::string>& wait,
               bool shows_all) {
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
    if (!wait || answer.state == "healthy")
      return print_cluster_status(cluster, *config, answer, shows_all);
    denials = answer.is_denied ? denials + 1 : 0;
    if (denials < kStatusDenialsMax && keep_waiting()) continue;
    const int code = print_cluster_status(cluster, *config, answer, shows_all);
    std::fflush(stdout);
    if (!answer.is_denied) return fail(code, timed_out + "; the status shows the reasons");
    return fail(
        code,
        "access to the admin API was denied. Check the certificates with `predastore cert show`");
  }
}

// Ends the first line. A single node has no node failures to count.
std::string tolerance_text(const api::Status& all) {
  const bool is_single = all.nodes.size() == 1;
  std::string out;
  if (all.readable && is_single)
    out = fmt::format(" ({})", all.rs);
  else if (all.readable)
    out = fmt::format(" ({}, can lose {} more{})", all.rs, all.failures_left.value_or(0),
                      all.drive_failures_left > all.failures_left ? " of the nodes" : "");
  if (all.may_fail.empty()) return out;
  if (all.tolerance && !all.tolerance->summary && !all.tolerance->reason)
    return out + "\nno further node or drive may fail";
  const bool survives = is_single && all.tolerance && all.tolerance->summary;
  return fmt::format("{}\n{} {}", out, survives ? "survives the loss of" : "may fail",
                     may_fail_text(all));
}

std::string rebuild_line(const api::Status& all) {
  if (!all.drive_rebuild_seconds) return {};
  const char* fit = "";
  if (const auto fits = all.drive_rebuild_fits)
    fit = *fits ? "; would fit on the other drives" : "; would need a replacement drive";
  return fmt::format("rebuild  about {} for a failed drive, under client load{}\n",
                     duration_text(static_cast<double>(*all.drive_rebuild_seconds)), fit);
}

// Nodes of the earlier release may still serve clients, but this one cannot judge the data.
std::string upgrade_summary(const api::Status& all) {
  return fmt::format(
      "cluster  {}  {} of {} nodes up, waiting for the upgrade\nraft     leader {}, term {}\n",
      upper(all.state), all.nodes_up, all.nodes.size(), all.leader.value_or("none"), all.term);
}

// The node cannot tell whether the cluster serves.
std::string standing_summary(const api::Status& all) {
  std::string out = fmt::format(
      "cluster  {}  on node {}, which {}; the state of the cluster is unknown\n", upper(all.state),
      all.node, all.standing == "removed" ? "was removed" : "is isolated");
  for (const api::NodeStatus& node : all.nodes) {
    if (all.standing == "removed" || (node.name != all.node && node.console_url))
      out += fmt::format("other    {} at {}\n", node.name,
                         node.console_url.value_or(node.admin_address));
  }
  return out;
}

// No node can advise. The screen lists the reasons of the other nodes below this problem.
api::Problem problem_of_silence(const std::string& reason) {
  return {.code = "node_down",
          .severity = "critical",
          .text = reason,
          .next_step =
              "Start the node on its machine, and read `journalctl -u predastore` if that fails. "
              "If the disk of its data directory has failed, first stop the service and mount an "
              "empty disk there. If the node is running, check its admin port and --config.",
          .command = "systemctl start predastore",
          .resource = "cluster"};
}

// The nodes of a demo, n1, n2 and so on, are not services.
void advise_for_demo(api::Problem& problem, const std::string& directory) {
  if (problem.code != "node_down" || problem.consequence) return;
  const std::string path = shell_word(directory);
  if (!problem.node) {
    problem.next_step =
        fmt::format("Start the demo, and read {}/n*/server.log if that fails.", path);
    problem.command = fmt::format("predastore demo --detach --dir {}", path);
  } else if (const std::string& node = *problem.node;
             node.size() > 1 && node[0] == 'n' &&
             node.find_first_not_of("0123456789", 1) == std::string::npos) {
    problem.next_step = fmt::format(
        "Start the node, and read {}/{}/server.log if that fails. If it is paused, use `demo "
        "resume` instead.",
        path, node);
    problem.command = fmt::format("predastore demo start {} --dir {}", node.substr(1), path);
  }
}

}  // namespace

std::string status_json(const node::Config& config, const StatusAnswer& answer) {
  return with_warnings(answer.json.empty() ? nobody_answers(config, answer) : answer.json,
                       answer.warnings);
}

std::string status_text(const std::string& text, bool shows_all,
                        const std::string& demo_directory) {
  api::Status all;
  if (!decode_json(text, all, {.filter = printable}))
    return "the admin API returned invalid JSON\n";
  if (decode_response<StatusDenial>(text).denied)
    return "cluster  UNKNOWN  a certificate was rejected, so no node has reported the state\n" +
           fmt::format("reason   {}\n", fmt::join(all.reasons, "\nreason   ")) +
           "  next   Check the certificates with `predastore cert show`, or select another one\n"
           "         with PREDASTORE_OPERATOR.\n";
  // Releases before 0.8.0 call such data readable.
  if (!all.tolerance &&
      std::ranges::count(all.problems, "key_written_off", &api::Problem::code) > 0)
    all.readable = false;
  if (awaits_upgrade(all)) return status_screen(upgrade_summary(all), all, shows_all);
  if (all.standing) return status_screen(standing_summary(all), all, shows_all);
  const bool is_silent = !decode_response<SilentStatus>(text).answered.value_or(true);
  const char* data = is_silent      ? "no node is reachable, so the state of the data is unknown"
                     : all.readable ? "all data readable"
                                    : "NOT all data readable";
  std::string out = fmt::format("cluster  {}  {} of {} nodes up, {}", upper(all.state),
                                all.nodes_up, all.nodes.size(), data);
  out += tolerance_text(all);
  out += fmt::format("\nraft     leader {}, term {}\n", all.leader.value_or("none"), all.term);
  if (!is_silent && !all.readable && all.ring_epoch == 0)
    out += "data     unknown until the metadata has a quorum\n";
  else if (!is_silent)
    out += fmt::format("data     {}, {} pending repair\n", counted(all.objects, "object"),
                       counted(all.repair_pending, "chunk"));
  out += account_lines(all);
  out += capacity_lines(all);
  if (all.lifecycle)
    out += fmt::format("rules    lifecycle {}, {} of {} buckets have work due\n",
                       all.lifecycle->state, all.lifecycle->buckets_due, all.lifecycle->buckets);
  if (all.time)
    out += fmt::format("time     clock {}, safe time {}, waiting until {} (UTC)\n",
                       time_text(all.time->clock_ms), time_text(all.time->safe_time_ms),
                       time_text(all.time->wait_ends_ms));
  if (all.notifications) out += notification_line(*all.notifications);
  out += rebuild_line(all);
  out += journal_line(all);
  out += standby_lines(all);
  out += transport_line(all);
  out += membership_lines(all);
  out += upgrade_line(all);
  if (is_silent && !all.reasons.empty()) all.problems = {problem_of_silence(all.reasons.front())};
  if (!demo_directory.empty()) {
    for (api::Problem& problem : all.problems) advise_for_demo(problem, demo_directory);
  }
  return status_screen(out, all, shows_all);
}

void add_status_command(Command& root) {
  ClusterCommand status{root, "status",
                        "Show cluster health, redundancy, nodes and pending repairs"};
  auto& wait = status.state<std::optional<std::string>>();
  status.runs(run_status, wait,
              status.flag("--all", "Show every problem, node and drive, even beyond one screen"));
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
      "    predastore status --json --dir /tmp/five | jq .failures_left\n"
      "    predastore status --config /etc/predastore/predastore.toml\n\n"
      "SEE ALSO\n"
      "  predastore du, predastore health mute, predastore debug bundle");
}

}  // namespace predastore::cli
