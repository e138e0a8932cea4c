#include <fmt/format.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <thread>
#include <utility>

#include "admin/api/status.h"
#include "base/build_name.h"
#include "base/shell_word.h"
#include "cli/cluster/admin_call.h"
#include "cli/cluster/admin_client.h"
#include "cli/commands.h"
#include "cli/counted.h"
#include "cli/demo/demo_layout.h"
#include "cli/demo/demo_process.h"
#include "cli/joining/cluster_init.h"
#include "cli/joining/node_add.h"
#include "cli/run/run_directory.h"
#include "cli/s3_client.h"
#include "config/console_config.h"
#include "env/host.h"

namespace predastore::cli {

namespace {

using std::chrono::milliseconds;
constexpr milliseconds kStopPatience{20'000};
constexpr Duration kReadyPatience = 120s;
constexpr milliseconds kLookAgainAfter{100};

// How people start this program here: by its name where the shell finds it so, else by its path.
std::string program_name() {
  namespace fs = std::filesystem;
  std::error_code error;
  const fs::path self = fs::read_symlink("/proc/self/exe", error);
  const char* path = std::getenv("PATH");
  std::istringstream directories(path == nullptr ? "" : path);
  for (std::string directory; std::getline(directories, directory, ':');) {
    if (fs::equivalent(fs::path(directory) / "predastore", self, error)) return "predastore";
  }
  const std::string relative = fs::relative(self, error).string();
  const bool is_near = !error && !relative.empty() && !relative.starts_with("..");
  return is_near && relative.find('/') != std::string::npos ? relative : self.string();
}

std::string command_of(const DemoLayout& layout, const std::string& command) {
  return fmt::format("{} demo {} --dir {}", program_name(), command, shell_word(layout.directory));
}

struct DemoOptions {
  Command command;  // an existing cluster is compared only with the options that were given
  DemoPlan plan{};
  std::string rs = "2+1";
  std::string settings_file{};
  bool is_detached = false;

  bool has(const char* option) const { return command[option].is_given(); }
};

Result<DemoLayout> open_or_make(const DemoOptions& options) {
  DemoPlan plan = options.plan;
  if (!demo_exists(plan.directory)) {
    PREDA_TRY(plan.rs, parse_rs(options.rs));
    // With fewer nodes than 2+1 needs the scheme follows them, also when nodes are added. Several
    // drives take the place of nodes, and then it stays.
    if (!options.has("--rs") && plan.node_count < plan.rs.width()) {
      plan.is_rs_automatic = plan.drive_count == 1;
      plan.rs = automatic_rs(std::size_t{plan.node_count} * plan.drive_count);
    }
    if (!options.settings_file.empty()) {
      PREDA_TRY(plan.settings, node::load_text(options.settings_file));
    }
    PREDA_CHECK(make_demo(plan));
  }
  return load_demo(plan.directory);
}

// A cluster that exists keeps its shape; asking for another one is a mistake, not a wish to be
// ignored.
Result<void> matches(const DemoOptions& options, const DemoLayout& layout) {
  const node::Config& first = layout.nodes.front();
  const std::string rs = fmt::format("{}+{}", first.rs.data_shards, first.rs.parity_shards);
  const DemoPlan& plan = options.plan;
  const auto differs = [&](const std::string& what, const std::string& is) {
    return make_error(
        ErrorCode::InvalidArgument,
        fmt::format("the cluster in {} was created {} {}. Omit the option, or choose another --dir",
                    layout.directory, what, is));
  };
  if (options.has("--nodes") && plan.node_count != layout.nodes.size())
    return differs("with --nodes", std::to_string(layout.nodes.size()));
  if (options.has("--rs") && options.rs != rs) return differs("with --rs", rs);
  if (options.has("--drives") && plan.drive_count != first.drive_count)
    return differs("with --drives", std::to_string(first.drive_count));
  if (plan.has_tls && !layout.has_tls()) return differs("without", "--tls");
  const auto at = parse_host_port(first.s3_address);
  if (options.has("--s3-port") && at && at->port != plan.s3_port)
    return differs("with --s3-port", std::to_string(at->port));
  return {};
}

// Every server runs, every one answers S3 to the key of the cluster, and the metadata has a leader.
bool is_ready(ProductionHost& host, const DemoLayout& layout, const node::RootKey& key) {
  std::uint32_t running = 0;
  for (std::uint32_t number = 1; number <= layout.nodes.size(); ++number) {
    if (layout.is_departed(number)) continue;
    ++running;
    const auto endpoint = layout.s3_endpoint(number);
    if (!endpoint) return false;
    const auto answer = s3_request(host, *endpoint, key, "GET", "/", std::string{});
    if (!answer || answer->status != 200) return false;
  }
  const auto answer = ask_status(host, layout.nodes.front());
  if (!answer) return false;
  if (answer->state != "unavailable") return true;
  // A chunk that is beyond repair keeps the cluster in that state, however long the command waits.
  const auto status = decode_response<api::Status>(answer->json);
  return status.leader.has_value() && status.nodes_up >= running && status.repair_pending > 0;
}

Result<void> wait_until_ready(const DemoLayout& layout) {
  PREDA_TRY(const node::RootKey key, node::load_root_key(layout.nodes.front().root_key_file));
  ProductionHost host{1};
  const Instant deadline = host.environment().clock.now() + kReadyPatience;
  for (;;) {
    while (::waitpid(-1, nullptr, WNOHANG) > 0) {
    }
    for (std::uint32_t number = 1; number <= layout.nodes.size(); ++number) {
      if (!layout.is_departed(number) && !running_server(layout, number))
        return make_error(ErrorCode::Unavailable,
                          fmt::format("node {} exited. Last lines of {}:\n{}", number,
                                      layout.log_file(number), log_tail(layout, number, 5)));
    }
    if (is_ready(host, layout, key)) return {};
    if (host.environment().clock.now() >= deadline)
      return make_error(
          ErrorCode::TimedOut,
          fmt::format(
              "timed out waiting for the cluster to start. See the logs in {}/n*/server.log",
              layout.directory));
    std::this_thread::sleep_for(kLookAgainAfter);
  }
}

// A cluster serves shortly before its redundancy is verified, and `status` is often the next
// command. This does not wait for repair or for nodes that are down.
void wait_until_verified(const DemoLayout& layout) {
  ProductionHost host{1};
  const Instant deadline = host.environment().clock.now() + 3s;
  while (host.environment().clock.now() < deadline) {
    const auto answer = ask_status(host, layout.nodes.front());
    if (!answer || answer->state == "healthy") return;
    const auto status = decode_response<api::Status>(answer->json);
    if (status.repair_pending > 0 || status.nodes_up < layout.nodes.size()) return;
    std::this_thread::sleep_for(kLookAgainAfter);
  }
}

Result<std::uint32_t> start_all(const DemoLayout& layout, StartOptions options) {
  std::uint32_t started = 0;
  for (std::uint32_t number = 1; number <= layout.nodes.size(); ++number) {
    if (layout.is_departed(number) || running_server(layout, number)) continue;
    PREDA_CHECK(start_server(layout, number, options));
    ++started;
  }
  return started;
}

std::string what_may_fail(const DemoLayout& layout) {
  if (layout.nodes.front().rs.parity_shards == 0) return "nothing may fail: 1+0 has no redundancy";
  return command_of(layout, "kill 2") + "      # simulate a node failure";
}

void print_banner(const DemoLayout& layout) {
  std::string endpoints;
  for (const node::Config& config : layout.nodes)
    endpoints += fmt::format(" {}://{}", layout.has_tls() ? "https" : "http", config.s3_address);
  const node::Config& first = layout.nodes.front();
  std::string console = node::console_url_of(first);
  if (!console.empty()) console = fmt::format("  console  {}\n", console);
  fmt::print(
      "predastore {}: a cluster of {}, RS({},{}), in {}\n"
      "  S3       {}\n"
      "{}"
      "  keys     {} (only you can read it)\n"
      "  logs     {}/n*/server.log\n\n"
      "next:\n"
      "  eval \"$({})\"\n"
      "  aws --endpoint-url \"$AWS_ENDPOINT_URL\" s3 mb s3://first\n"
      "  echo hello | aws --endpoint-url \"$AWS_ENDPOINT_URL\" s3 cp - s3://first/hello\n"
      "  aws --endpoint-url \"$AWS_ENDPOINT_URL\" s3 cp s3://first/hello -\n"
      "  {} status --dir {}\n"
      "  {}\n"
      "  {}\n",
      build_name(), counted(layout.nodes.size(), "node"), first.rs.data_shards,
      first.rs.parity_shards, layout.directory, endpoints.substr(1), console, first.root_key_file,
      layout.directory, command_of(layout, "env"), program_name(), shell_word(layout.directory),
      what_may_fail(layout), command_of(layout, "stop"));
  std::fflush(stdout);
}

// Until Ctrl-C. Servers that end meanwhile (demo kill) are named once, and may be started again.
void watch(const DemoLayout& layout, const sigset_t& signals) {
  std::vector<bool> was_running(layout.nodes.size() + 1, true);
  for (;;) {
    timespec wait{0, 200'000'000};
    const int signal = ::sigtimedwait(&signals, nullptr, &wait);
    if (signal == SIGINT || signal == SIGTERM || signal == SIGHUP) return;
    while (::waitpid(-1, nullptr, WNOHANG) > 0) {
    }
    bool any = false;
    for (std::uint32_t number = 1; number <= layout.nodes.size(); ++number) {
      const bool is_running = running_server(layout, number).has_value();
      if (!is_running && was_running[number])
        fmt::print(stderr, "node {} exited. Restart it with `{}`\n", number,
                   command_of(layout, fmt::format("start {}", number)));
      was_running[number] = is_running;
      any = any || is_running;
    }
    if (!any) return;  // demo stop, from elsewhere
  }
}

int run_in_foreground(const DemoLayout& layout) {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGCHLD}) sigaddset(&signals, signal);
  ::sigprocmask(SIG_BLOCK, &signals, nullptr);
  StartOptions options;
  options.dies_with_us = true;
  const auto started = start_all(layout, options);
  const Result<void> ready = started ? wait_until_ready(layout) : Result<void>{started.error()};
  if (!ready) {
    stop_servers(layout, kStopPatience);
    return fail(kExitFailed, ready.error().detail);
  }
  print_banner(layout);
  fmt::print("\nCtrl-C stops the cluster and keeps its data.\n");
  std::fflush(stdout);
  watch(layout, signals);
  fmt::print(stderr, "stopping\n");
  stop_servers(layout, kStopPatience);
  return kExitOk;
}

int run_detached(const DemoLayout& layout) {
  PREDA_TRY_EXIT(kExitFailed, const auto started, start_all(layout, StartOptions{}));
  const auto ready = wait_until_ready(layout);
  if (!ready) {
    if (started == layout.nodes.size()) stop_servers(layout, kStopPatience);  // all of them ours
    return fail(kExitFailed, ready.error().detail);
  }
  wait_until_verified(layout);
  print_banner(layout);
  return kExitOk;
}

// Runs `action` with the layout when there is one and it has that node.
template <class Action>
int with_node(const std::string& directory, std::uint32_t number, Action action) {
  PREDA_TRY_EXIT(kExitNotFound, const auto layout, load_demo(directory));
  if (number < 1 || number > layout.nodes.size())
    return fail(kExitNotFound, fmt::format("node {} does not exist. The cluster has nodes 1 to {}",
                                           number, layout.nodes.size()));
  const Result<void> done = action(layout);
  if (!done)
    return fail(done.error().code == ErrorCode::NotFound ? kExitNotFound : kExitFailed,
                done.error().detail);
  return kExitOk;
}

int demo_run(const DemoOptions& options) {
  PREDA_CHECK_EXIT(kExitUsage, parse_rs(options.rs));
  PREDA_CHECK_EXIT(kExitUsage, check_not_of_run(options.plan.directory));
  const auto layout = open_or_make(options);
  if (!layout)
    return fail(layout.error().code == ErrorCode::InvalidArgument ? kExitUsage : kExitFailed,
                layout.error().detail);
  PREDA_CHECK_EXIT(kExitUsage, matches(options, *layout));
  return options.is_detached ? run_detached(*layout) : run_in_foreground(*layout);
}

int demo_env(const std::string& directory) {
  PREDA_TRY_EXIT(kExitNotFound, const auto layout, load_demo(directory));
  const node::Config& first = layout.nodes.front();
  PREDA_TRY_EXIT(kExitConfig, const auto key, node::load_root_key(first.root_key_file));
  fmt::print("{}", client_environment(first, key));
  if (layout.has_tls())
    fmt::print(" AWS_CA_BUNDLE={0} SSL_CERT_FILE={0} NODE_EXTRA_CA_CERTS={0}", layout.s3_ca_file());
  fmt::print("\n");
  return kExitOk;
}

int demo_kill(const std::string& directory, std::uint32_t number) {
  return with_node(directory, number, [number](const DemoLayout& layout) -> Result<void> {
    const auto pid = running_server(layout, number);
    PREDA_CHECK(signal_server(layout, number, SIGKILL));
    if (pid && !wait_for_end(*pid, milliseconds{10'000}))
      return make_error(
          ErrorCode::TimedOut,
          "the server process did not exit within 10 seconds. Check for blocked disk I/O");
    ::unlink(layout.pid_file(number).c_str());
    fmt::print("node {} was killed\nnext: {}\n", number,
               command_of(layout, fmt::format("start {}", number)));
    return {};
  });
}

int demo_start(const std::string& directory, std::uint32_t number) {
  return with_node(directory, number, [number](const DemoLayout& layout) -> Result<void> {
    PREDA_TRY(const pid_t pid, start_server(layout, number, StartOptions{}));
    ProductionHost host{1};
    const Instant deadline = host.environment().clock.now() + kReadyPatience;
    PREDA_TRY(const S3Endpoint endpoint, layout.s3_endpoint(number));
    while (!has_started(host, endpoint)) {
      ::waitpid(pid, nullptr, WNOHANG);
      if (!running_server(layout, number))
        return make_error(ErrorCode::Unavailable,
                          fmt::format("node {} exited. Last lines of {}:\n{}", number,
                                      layout.log_file(number), log_tail(layout, number, 5)));
      if (host.environment().clock.now() >= deadline)
        return make_error(ErrorCode::TimedOut,
                          fmt::format("node {} is not responding. See its server.log", number));
      std::this_thread::sleep_for(kLookAgainAfter);
    }
    fmt::print("node {} is running (pid {})\nnext: {} status --dir {}\n", number, pid,
               program_name(), shell_word(layout.directory));
    return {};
  });
}

int demo_pause(const std::string& directory, std::uint32_t number) {
  return with_node(directory, number, [number](const DemoLayout& layout) -> Result<void> {
    PREDA_CHECK(signal_server(layout, number, SIGSTOP));
    fmt::print("node {} is paused\nnext: {}\n", number,
               command_of(layout, fmt::format("resume {}", number)));
    return {};
  });
}

int demo_resume(const std::string& directory, std::uint32_t number) {
  return with_node(directory, number, [number](const DemoLayout& layout) -> Result<void> {
    PREDA_CHECK(signal_server(layout, number, SIGCONT));
    fmt::print("node {} was resumed\nnext: {} status --dir {}\n", number, program_name(),
               shell_word(layout.directory));
    return {};
  });
}

int demo_stop(const std::string& directory) {
  PREDA_TRY_EXIT(kExitNotFound, const auto layout, load_demo(directory));
  const std::uint32_t count = stop_servers(layout, kStopPatience);
  fmt::print("stopped {}. Restart the cluster with `{} demo --dir {}`\n", counted(count, "node"),
             program_name(), shell_word(layout.directory));
  return kExitOk;
}

int demo_add_unless_temporary(const std::string& directory, bool is_spare) {
  PREDA_CHECK_EXIT(kExitUsage, check_not_of_run(directory));
  return demo_add(directory, is_spare);
}

void add_demo_subcommands(Command& demo, std::string& directory) {
  const auto add_directory = [&](Command command) {
    command.option("--dir", directory,
                   "Use this demo directory (default: PREDASTORE_DEMO_DIR, or predastore-demo)");
    return command;
  };
  const auto add_for_node = [&](const char* name, const char* help, auto run) {
    Command command = demo.command(name, help);
    auto& number = command.state<std::uint32_t>();
    command.option("NODE", number, "Node number, starting at 1").required();
    add_directory(command).runs(run, directory, number);
  };
  add_directory(demo);
  add_directory(demo.command("env", "Print the endpoint and credentials as an export command"))
      .runs(demo_env, directory);
  add_for_node("kill", "Kill a node (SIGKILL)", demo_kill);
  add_for_node("start", "Start a stopped node", demo_start);
  add_for_node("pause", "Pause a node (SIGSTOP)", demo_pause);
  add_for_node("resume", "Resume a paused node", demo_resume);
  add_directory(demo.command("stop", "Stop all nodes and keep their data"))
      .runs(demo_stop, directory);
  Command add = add_directory(demo.command("add", "Add a node to the cluster and to its ring"));
  add.runs(
      demo_add_unless_temporary, directory,
      add.flag("--spare", "Keep the node out of the ring, so that it can replace another node"));
  add_directory(demo.command("check", "Store an object and read it through every node"))
      .runs(demo_check, directory);
}

}  // namespace

void add_demo_commands(Command& root) {
  Command demo = root.command("demo", "Run a local cluster for evaluation and tests");
  auto& options = demo.state(DemoOptions{demo});
  demo.runs(demo_run, options);
  DemoPlan& plan = options.plan;
  plan.directory = default_demo_directory();
  demo.option("--nodes", plan.node_count, "Set the number of nodes").shows_default();
  demo.option("--rs", options.rs, "Set the Reed-Solomon scheme, as DATA+PARITY").shows_default();
  demo.option("--s3-port", plan.s3_port,
              "Set the S3 port of node 1; further nodes use the next ports. The "
              "cluster and admin ports are 1300 and 1200 lower")
      .shows_default();
  demo.option("--drives", plan.drive_count, "Set the number of drives per node").shows_default();
  demo.option("--drive-capacity", plan.drive_capacity,
              "Limit each drive to this size, such as 256MiB (default: the file system's size)");
  demo.flag("--tls", plan.has_tls, "Serve S3 over HTTPS with a generated test CA");
  demo.option("--settings", options.settings_file,
              "Add the sections of this TOML file to every node's configuration");
  demo.flag("--detach", options.is_detached,
            "Run in the background, and return when the cluster is ready");
  add_demo_subcommands(demo, plan.directory);
  demo.footer(
      "Each node is a separate server process. An existing demo restarts with its data.\n\n"
      "EXAMPLES\n"
      "  Run three nodes until Ctrl-C:\n"
      "    predastore demo\n"
      "  Run a second cluster with five nodes in the background:\n"
      "    predastore demo --nodes 5 --rs 3+2 --s3-port 9100 --dir /tmp/five --detach\n"
      "  Configure S3 clients, and test the cluster:\n"
      "    eval \"$(predastore demo env)\"\n"
      "    predastore demo check\n"
      "  Simulate failures:\n"
      "    predastore demo kill 2\n"
      "    predastore demo start 2\n"
      "    predastore demo pause 3\n"
      "    predastore demo resume 3\n"
      "  Add a node, and stop the cluster:\n"
      "    predastore demo add\n"
      "    predastore demo stop\n\n"
      "SEE ALSO\n"
      "  predastore status, predastore server");
}

}  // namespace predastore::cli
