#include "cli/run/run_cluster.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include "cli/demo/demo_process.h"
#include "cli/exit_codes.h"
#include "cli/run/run_directory.h"
#include "cli/server/config_update.h"
#include "cli/server/https_settings.h"
#include "cli/server/server_commands.h"
#include "config/console_config.h"
#include "drives/drive_edit.h"
#include "env/config_files.h"
#include "procedures/node_files.h"

namespace predastore::cli {
namespace {

// Ends a node as quickly as SIGKILL, but the exit status shows whether something else came first.
constexpr int kEndNodeSignal = SIGUSR2;

bool redirect_descriptor(int target, const std::string& path, int flags) {
  const Descriptor opened{::open(path.c_str(), flags | O_CLOEXEC)};
  return opened.get() >= 0 && ::dup2(opened.get(), target) == target;
}

}  // namespace

pid_t fork_dependent(int signal) {
  std::fflush(nullptr);
  const pid_t parent = ::getpid();
  const pid_t pid = ::fork();
  if (pid != 0) return pid;
  ::prctl(PR_SET_PDEATHSIG, signal);
  if (::getppid() != parent) ::_exit(kExitFailed);
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  return 0;
}

Result<void> RunCluster::write_configurations(const std::string& directory, const RunShape& shape) {
  const std::uint32_t node_count = shape.node_count;
  DemoPlan plan;
  plan.directory = directory;
  plan.node_count = node_count;
  plan.rs = automatic_rs(node_count);
  plan.has_tls = shape.has_tls;
  plan.ports.resize(node_count);
  for (DemoPorts& ports : plan.ports) {
    for (std::uint16_t* const port : {&ports.s3, &ports.cluster, &ports.admin}) {
      PREDA_TRY(*port, ports_.add());
    }
  }
  if (settings_.s3_port != 0) plan.ports.front().s3 = settings_.s3_port;
  PREDA_CHECK(write_demo(plan, directory));
  layout_.directory = directory;
  ServerSettings saved = settings_;
  saved.console = node::kConsoleOff;
  if (std::string& address = settings_.startup.console.address;
      shape.has_console && (address.empty() || address == node::kConsoleOff)) {
    PREDA_TRY(const std::uint16_t port, ports_.add());
    address = fmt::format("127.0.0.1:{}", port);
  }
  for (std::uint32_t number = 1; number <= node_count; ++number) {
    const std::string path = layout_.config_file(number);
    PREDA_TRY(auto file, drives::ConfigFile::load(path));
    PREDA_TRY(const std::string text, with_settings(file.text, file.config, saved));
    PREDA_TRY(file, drives::ConfigFile::parse(text, path));
    if (number == 1) file.config.startup = settings_.startup;
    apply_https_settings(file.config);
    layout_.nodes.push_back(std::move(file.config));
    PREDA_CHECK(host_files().replace(path, text, kPublicFile));
    PREDA_CHECK(host_files().create(layout_.node_directory(number) + kRunMarker, "", kPublicFile));
    PREDA_CHECK(host_files().create(layout_.log_file(number), "", kPublicFile));
    saved.listen.reset();
    saved.s3_port = 0;
  }
  return {};
}

Result<void> RunCluster::start(const std::string& directory, const RunShape& shape) {
  PREDA_CHECK(write_configurations(directory, shape));
  const std::string& key_file = layout_.nodes.front().root_key_file;
  PREDA_TRY(key_, node::load_root_key(key_file));
  if (settings_.startup.root_key) {
    key_ = *settings_.startup.root_key;
    PREDA_CHECK(host_files().replace(key_file, procedures::root_key_text(key_), kPrivateFile));
  }
  for (std::uint32_t number = 1; number <= shape.node_count; ++number) {
    PREDA_CHECK(fork_node(number));
  }
  has_started_ = true;
  return {};
}

Result<void> RunCluster::fork_node(std::uint32_t number) {
  const pid_t pid = fork_dependent(SIGKILL);
  if (pid < 0) return error_of(errno, "cannot fork");
  // An exception must not unwind into the parent's objects, which would remove the directory.
  if (pid == 0) ::_exit([this, number]() noexcept { return serve_node(number); }());
  running_[number] = pid;
  return {};
}

int RunCluster::serve_node(std::uint32_t number) const {
  ::setsid();  // after Ctrl-C, the command can still clean up through S3
  for (const int signal : {kEndNodeSignal, SIGTERM}) std::signal(signal, SIG_DFL);
  ::unsetenv("NOTIFY_SOCKET");
  const std::string home = layout_.node_directory(number);
  // running_server() recognizes the node by its standard input.
  if (!redirect_descriptor(STDIN_FILENO, home, O_RDONLY) ||
      !redirect_descriptor(STDOUT_FILENO, "/dev/null", O_WRONLY) ||
      !redirect_descriptor(STDERR_FILENO, layout_.log_file(number), O_WRONLY | O_APPEND))
    return fail(kExitFailed, "cannot open the files of " + home);
  PREDA_CHECK_EXIT(kExitFailed, host_files().replace(layout_.pid_file(number),
                                                     fmt::format("{}\n", ::getpid()), kPublicFile));
  PREDA_TRY_EXIT(kExitConfig, auto file, drives::ConfigFile::load(layout_.config_file(number)));
  node::Config& config = file.config;
  config.root_key_file.clear();   // a declared key is stored before S3 opens
  config.near_full_percent = 99;  // other programs' files must not make the drive count as full
  config.full_percent = 100;
  node::StartupOptions& startup = config.startup = settings_.startup;
  startup.is_temporary = true;
  startup.stop_timeout = {};  // its clients have exited
  startup.root_key = key_;
  startup.threads = std::max(startup.threads, 1U);
  startup.on_serving = [home] {
    (void)host_files().replace(home + kServingMarker, "", kPublicFile);
  };
  if (number > 1) startup.metrics_address = startup.website_address = startup.console.address = "";
  if (has_started_) {  // a restart must not undo the test's changes
    startup.root_key.reset();
    startup.manifest = nullptr;
    startup.apply_file = nullptr;
    startup.encrypts_by_default.reset();
  }
  return serve(std::move(config), layout_.log_file(number));
}

void RunCluster::note_exit(std::uint32_t number, int status) {
  if (!failure_.empty() || host_files().exists(layout_.node_directory(number) + kStoppedMarker))
    return;
  // A node that exits by itself prints the reason as plain text, after its JSON log.
  constexpr std::string_view kReasonPrefix = "  predastore: ";
  const std::string last_line = log_tail(layout_, number, 1);
  if (WIFEXITED(status) && last_line.starts_with(kReasonPrefix)) {
    std::string reason = last_line.substr(kReasonPrefix.size());
    reason.pop_back();  // the line break
    failure_ =
        fmt::format("server node {} exited with code {}: {}", number, WEXITSTATUS(status), reason);
    return;
  }
  failure_ = fmt::format("server node {} {} {}. The end of its log:\n{}", number,
                         WIFSIGNALED(status) ? "was killed by signal" : "exited with code",
                         WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status),
                         log_tail(layout_, number, 5));
}

void RunCluster::supervise() {
  for (std::uint32_t number = 1; number <= layout_.nodes.size(); ++number) {
    if (const auto found = running_.find(number); found != running_.end()) {
      int status = 0;
      if (::waitpid(found->second, &status, WNOHANG) == 0) continue;
      running_.erase(found);
      note_exit(number, status);
    }
    const std::string home = layout_.node_directory(number);
    if (::unlink((home + kStartRequest).c_str()) != 0) continue;
    ::unlink((home + kStoppedMarker).c_str());
    if (const auto forked = fork_node(number); !forked) failure_ = forked.error().detail;
  }
}

void RunCluster::stop(bool flushes_logs) {
  const node::StartupOptions& startup = settings_.startup;
  const bool is_audited = !startup.audit_file.empty() || !startup.audit_webhook.empty();
  const int signal = flushes_logs || is_audited ? SIGTERM : kEndNodeSignal;
  const bool was_serving = is_serving();  // before that, a node may still ignore these signals
  for (const auto& [number, pid] : running_) {
    ::kill(pid, was_serving ? signal : SIGKILL);
    ::kill(pid, SIGCONT);
  }
  for (const auto& [number, pid] : std::exchange(running_, {})) {
    int status = 0;
    ::waitpid(pid, &status, 0);  // a node limits the duration of its shutdown
    const bool is_requested =
        WIFSIGNALED(status) ? WTERMSIG(status) == signal : status == 0 && signal == SIGTERM;
    if (was_serving && !is_requested) note_exit(number, status);
  }
}

bool RunCluster::is_serving() const {
  for (std::uint32_t number = 1; number <= layout_.nodes.size(); ++number) {
    if (!host_files().exists(layout_.node_directory(number) + kServingMarker)) return false;
  }
  return true;
}

bool RunCluster::has_stopped_node() const { return running_.size() < layout_.nodes.size(); }

}  // namespace predastore::cli
