#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <iostream>
#include <iterator>
#include <thread>

#include "admin/api/kms.h"
#include "base/shell_word.h"
#include "base/text.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_command.h"
#include "cli/installed.h"
#include "cli/joining/cluster_init.h"
#include "cli/joining/console_notice.h"
#include "cli/joining/node_add.h"
#include "cli/recovery/adopt_command.h"
#include "cli/terminal.h"
#include "cluster/growth/automatic_growth_plan.h"
#include "config/console_config.h"
#include "crypto/sealed.h"
#include "crypto/trust.h"
#include "drives/drive_edit.h"
#include "env/config_files.h"
#include "env/run_task.h"
#include "env/system_random.h"
#include "kms/key_records.h"
#include "node/listen_address.h"
#include "procedures/host_check.h"
#include "procedures/join/join.h"
#include "procedures/join/join_token.h"
#include "procedures/pool_options.h"
#include "procedures/recovery/adopt_drives.h"
#include "shard/drives/drive_handover.h"

namespace predastore::cli {

namespace {

struct NodeTokenOptions {
  std::string name;
  std::string ca_directory;  // with ca.pem and ca.key; empty: beside the cluster's configuration
  procedures::NodeAddress address;
  std::uint32_t valid_hours = 24;
  std::string out;  // the file to make; empty: standard output
};

struct NodeJoinOptions {
  std::string token_file;                                   // "-": standard input
  std::string directory = procedures::kInstalledDirectory;  // to make; of this machine's node
  bool is_started = true;
  std::string drives_of;  // configuration of a removed node whose drives it takes, or empty
  std::vector<std::string> pools;
  bool is_confirmed = false;
};

namespace fs = std::filesystem;

constexpr std::int64_t kMillisecondsAnHour = 3'600'000;
constexpr int kAnnouncementWaitSeconds = 60;
constexpr std::size_t kNumberBytes = 8;
constexpr std::size_t kMachineBytes = 16;

std::string random_bytes(std::size_t size_bytes) {
  std::string bytes(size_bytes, '\0');
  SystemRandom random;
  random.fill(std::as_writable_bytes(std::span{bytes}));
  return bytes;
}
std::string random_hex(std::size_t size_bytes) {
  return to_hex(as_bytes(random_bytes(size_bytes)));
}

// ---- where the authority is

std::string authority_of(const node::Config& like, const std::string& named) {
  return named.empty() ? fs::path{like.ca_file}.parent_path().string() : named;
}

bool is_on_loopback(const auto& node) {
  return node.cluster_address.starts_with("127.") ||
         node.cluster_address.starts_with("localhost:") ||
         node.cluster_address.starts_with("[::1]");
}

// A node that has restarted with --host registers its address some seconds later.
Reply<api::NodeList> fetch_announced_nodes(const ClusterChoice& cluster, const node::Config& like) {
  const auto own = std::ranges::find(like.nodes, like.node_id, &node::NodeEntry::id);
  const auto is_outdated = [&](const api::RegisteredNode& listed) {
    return own != like.nodes.end() && !is_on_loopback(*own) && is_on_loopback(listed) &&
           listed.id == fmt::format("{:016x}", own->id.value());
  };
  for (int seconds = 0; seconds < kAnnouncementWaitSeconds; ++seconds) {
    auto reply = call_cluster(cluster, api::kListNodes);
    if (std::ranges::none_of(reply.body.nodes, is_outdated)) return reply;
    if (seconds == 0)
      fmt::print(stderr, "waiting for node {} to register its new address\n", own->name);
    std::this_thread::sleep_for(1s);
  }
  return {{fail(kExitFailed, fmt::format("cannot create a token: node {} has not registered its "
                                         "address {}. Restart it, and check `predastore node ls`",
                                         own->name, own->cluster_address))}};
}

// The new node and its peers connect to each other at the addresses in the token.
Result<void> check_reachable(const std::vector<node::NodeEntry>& peers, const std::string& host) {
  if (procedures::is_wildcard_host(host))
    return make_error(
        ErrorCode::InvalidArgument,
        fmt::format(
            "other nodes cannot connect to {}. Pass the address of the new machine as --host",
            host));
  for (const node::NodeEntry& peer : peers) {
    const auto at = parse_host_port(peer.cluster_address);
    if (!at || !procedures::is_wildcard_host(at->host)) continue;
    return make_error(
        ErrorCode::InvalidArgument,
        fmt::format("cannot create a token: other machines cannot connect to node {} at {}. "
                    "Replace {} in its "
                    "configuration with its own address, restart it, and retry after 10 seconds",
                    peer.name, peer.cluster_address, at->host));
  }
  return {};
}

Result<procedures::JoinToken> make_token(const node::Config& like, const NodeTokenOptions& options,
                                         const api::NodeList& answer) {
  procedures::JoinToken token;
  PREDA_TRY(token.peers, current_nodes(answer));
  // The cluster either replaces a node of this name, or rejects the token.
  std::erase_if(token.peers, [&options](const node::NodeEntry& peer) {
    return peer.name == options.name && !peer.has_meta;
  });
  PREDA_CHECK(check_reachable(token.peers, options.address.host));
  std::ranges::stable_partition(token.peers, &node::NodeEntry::has_meta);
  PREDA_TRY(auto authority, load_issuing_authority(authority_of(like, options.ca_directory)));
  PREDA_TRY(const std::string trusted, node::load_text(like.ca_file));
  if (crypto::split_certificates(trusted).size() > 1)
    return make_error(ErrorCode::Conflict,
                      "cannot create a token while the CA is being replaced. Run `predastore cert "
                      "rotate finish` first");
  token.number = random_hex(kNumberBytes);
  token.expires_ms = wall_now_ms() + options.valid_hours * kMillisecondsAnHour;
  token.cluster = like.cluster_id;
  token.node = procedures::entry_at(options.address, options.name);
  token.rs = like.rs;
  token.is_rs_automatic = like.is_rs_automatic;
  token.region = like.region;
  token.has_https = !like.s3_tls_certificate_file.empty();
  token.ca_pem = authority.cert_pem();
  authority.set_end(token.expires_ms);  // the certificate must not outlive the token
  PREDA_TRY(token.certificate, authority.issue(token.node.id, {options.address.host, "localhost"}));
  token.seal_key = random_bytes(crypto::kSealKeyBytes);
  return token;
}

// The node's own certificate and key, which the cluster keeps until the node has joined; only the
// token opens them.
Result<void> add_identity(const node::Config& like, const procedures::JoinToken& token,
                          const NodeTokenOptions& options, api::PutNode& body) {
  PREDA_TRY(const auto authority, load_issuing_authority(authority_of(like, options.ca_directory)));
  PREDA_TRY(const auto own, authority.issue(token.node.id, {options.address.host, "localhost"}));
  PREDA_TRY(const std::string sealed, crypto::seal(token.seal_key, own.cert_pem + own.key_pem));
  PREDA_TRY(const crypto::Holder holder, crypto::holder_of(token.certificate.cert_pem));
  body.identity = to_base64(as_bytes(sealed));
  body.serial = holder.serial;
  return {};
}

// Not an error: a replacement may get its token while its predecessor still runs.
void warn_of_shared_address(const node::NodeEntry& entry, const api::NodeList& members) {
  for (const api::RegisteredNode& member : members.nodes) {
    if (member.up != true ||
        (member.cluster_address != entry.cluster_address && member.s3_address != entry.s3_address &&
         member.admin_address != entry.admin_address))
      continue;
    fmt::print(stderr,
               "warning: the running node {0} already uses this host and port. Unless {1} replaces "
               "{0}, repeat the command with the new machine's --host, or with other ports\n",
               member.name, entry.name);
  }
}

bool holds_earlier_token(const std::string& file, const procedures::JoinToken& token) {
  std::error_code error;
  if (!fs::is_regular_file(fs::symlink_status(file, error))) return false;
  const auto text = node::load_text(file);
  if (!text) return false;
  const auto earlier = procedures::decode_join_token(*text);
  return earlier && earlier->cluster == token.cluster && earlier->node.name == token.node.name;
}

// ---- on the new machine

// The address may be assigned later, so the caller can confirm the join.
Result<void> confirm_token_address(const node::NodeEntry& entry, bool is_confirmed) {
  Result<void> checked = node::check_advertised_address(entry.cluster_address);
  if (checked || checked.error().code != ErrorCode::Unavailable) return checked;
  fmt::print(stderr,
             "warning: cannot listen on {} yet: {}. The token of node {} may be for another "
             "machine. A join uses up the token, and the node will wait for the address. To undo a "
             "join, see \"Reset a machine\" in the manual\n",
             entry.cluster_address, checked.error().detail, entry.name);
  std::clearerr(stdin);  // the token may have been pasted
  if (is_confirmed || (is_interactive() && offer_to_cancel())) return {};
  return make_error(ErrorCode::Conflict,
                    "the join was cancelled. Use this machine's token, or confirm with --yes");
}

Result<std::string> read_token(const NodeJoinOptions& options) {
  const std::string& file = options.token_file;
  std::error_code error;
  // The error for a missing file would print the secret.
  if (file.starts_with("predastore-join-") && !fs::exists(file, error))
    return make_error(ErrorCode::NotFound,
                      "cannot find the token file. Pass --token a file name or - for standard "
                      "input, not the token itself");
  const std::string config_file = options.directory + "/predastore.toml";
  if (file != "-" && !fs::exists(file, error) && !error && fs::exists(config_file, error))
    return make_error(
        ErrorCode::NotFound,
        fmt::format("cannot find {}, but {} already contains a node. A successful join "
                    "deletes its token file. Start the node unless it is running, and check "
                    "`predastore status --config {}`",
                    file, options.directory, shell_word(config_file)));
  if (file != "-") return node::load_text(file);
  return std::string{std::istreambuf_iterator<char>{std::cin}, {}};
}

// ---- the drives of a node that was removed

struct OldDrives {
  NodeId node;
  std::vector<node::DriveEntry> drives;
};

// None where no configuration is named.
Result<std::optional<OldDrives>> old_drives(const std::string& config_file,
                                            const procedures::JoinToken& token) {
  std::optional<OldDrives> old;
  if (config_file.empty()) return old;
  PREDA_TRY(const auto file, drives::ConfigFile::load(config_file));
  if (file.config.cluster_id != token.cluster)
    return make_error(ErrorCode::InvalidArgument,
                      config_file + " belongs to another cluster. Check --drives-of");
  old = OldDrives{file.config.node_id, node::drives_of(file.config)};
  std::error_code error;
  for (node::DriveEntry& drive : old->drives)
    drive.directory = fs::absolute(drive.directory, error).lexically_normal().string();
  return old;
}

// The server may be another user than this command.
void keep_owner(const std::string& drive) {
  struct stat owner{};
  if (::stat(drive.c_str(), &owner) != 0) return;
  if (::chown((drive + "/drive.id").c_str(), owner.st_uid, owner.st_gid) != 0)
    fmt::print(
        stderr,
        "warning: cannot change the owner of {}/drive.id. Ensure that the server can read it\n",
        drive);
}

// A node does not start with the metadata quorum records of another one.
Result<void> set_old_copy_aside(const std::string& drive, NodeId old_node) {
  for (const char* const name : {"copy", "committed", "record"}) {
    const std::string path = fmt::format("{}/metadata/{}", drive, name);
    if (!host_files().exists(path)) continue;
    const std::string aside = fmt::format("{}.old-{:016x}", path, old_node.value());
    PREDA_CHECK(host_files().move(path, aside));
    fmt::print("moved aside: {}\n", aside);
  }
  return {};
}

// When the cluster knows that they come: before, it might take their shards for leftovers. A drive
// that is broken holds up no other one.
Result<void> take_old_drives(const OldDrives& old, const procedures::JoinToken& token) {
  ProductionHost host{1};
  for (const node::DriveEntry& drive : old.drives) {
    const shard::DriveHandover handover{token.cluster, old.node, token.node.id, drive.directory};
    Result<void> done = run_until_done(
        host.loop, shard::hand_drive_over(host.environment(), drive.directory, handover));
    if (done) keep_owner(drive.directory);
    if (done) done = set_old_copy_aside(drive.directory, old.node);
    if (done) continue;
    if (done.error().code == ErrorCode::InvalidArgument) return done;
    fmt::print(stderr, "skipped drive {}: {}\n", drive.directory, done.error().detail);
  }
  return {};
}

// The certificate of `config` is what the node is let in with; only the others are asked.
Result<AdminAnswer> send_claim(const std::string& config_file, const procedures::JoinToken& token,
                               const std::string& machine, bool is_done,
                               const std::string& drives_of) {
  PREDA_TRY(node::Config config, config_of_cluster(config_file, {}));
  config.nodes = token.peers;
  ProductionHost host{1};
  return call_admin(
      host, config, api::kJoinNode, {fmt::format("{:016x}", token.node.id.value())},
      {.token = token.number, .machine = machine, .done = is_done, .drives_of = drives_of});
}

Error join_rejection(const AdminAnswer& answer) {
  const std::string reason = answer.status == 403
                                 ? "the token was used already or revoked. Create a new token"
                                 : answer.error();
  return make_error(answer.status == 404 ? ErrorCode::NotFound : ErrorCode::Conflict,
                    "the cluster rejected the join: " + reason);
}

class HostJoinSite final : public procedures::JoinSite {
 public:
  HostJoinSite(const procedures::JoinPlan& plan, const std::optional<OldDrives>& old,
               const procedures::PoolOptions& pools, bool is_confirmed)
      : token_(plan.token),
        directory_(plan.directory),
        old_(old),
        pools_(pools),
        is_confirmed_(is_confirmed) {}

  Result<void> check() override {
    PREDA_CHECK(procedures::check_pool_drives(pools_, directory_));
    return confirm_token_address(token_.node, is_confirmed_);
  }

  Result<void> prepare() override {
    PREDA_CHECK(procedures::give_to_service(directory_));
    PREDA_TRY(const std::string warnings, procedures::prepare_pool_drives(pools_, directory_));
    fmt::print(stderr, "{}", warnings);
    return {};
  }

  Result<std::string> claim(const std::string& config_file, const std::string& machine) override {
    const std::string drives_of = old_ ? fmt::format("{:016x}", old_->node.value()) : std::string{};
    PREDA_TRY(const AdminAnswer answer, send_claim(config_file, token_, machine, false, drives_of));
    if (answer.status >= 500) return make_error(ErrorCode::Internal, answer.error());
    if (answer.status >= 400) return join_rejection(answer);
    const auto joined = decode_response<api::JoinedNode>(answer.body);
    return from_base64(joined.identity.value_or("")).value_or("");
  }

  Result<void> take_drives() override {
    return old_ ? take_old_drives(*old_, token_) : Result<void>{};
  }

  void confirm(const std::string& config_file, const std::string& machine) override {
    const auto done = send_claim(config_file, token_, machine, true, {});
    if (done && done->status < 400) return;
    fmt::print(
        stderr,
        "warning: failed to confirm the join to the cluster. Keep the token secret until {} UTC\n",
        time_text(token_.expires_ms));
  }

 private:
  const procedures::JoinToken& token_;
  const std::string& directory_;
  const std::optional<OldDrives>& old_;
  const procedures::PoolOptions& pools_;
  bool is_confirmed_;
};

Result<void> join(const procedures::JoinToken& token, const std::string& directory,
                  const std::optional<OldDrives>& old, const procedures::PoolOptions& pools,
                  bool is_confirmed) {
  if (!old) {
    PREDA_CHECK(procedures::check_no_orphaned_drive(directory));
  }
  procedures::JoinPlan plan{
      .token = token, .directory = directory, .machine = random_hex(kMachineBytes)};
  if (directory == procedures::kInstalledDirectory) plan.data_dir = procedures::kInstalledData;
  plan.drives = old ? old->drives : pools.sections(plan.data_dir);
  HostJoinSite site{plan, old, pools, is_confirmed};
  return procedures::join_cluster(host_files(), site, plan);
}

// What the advice after a join depends on.
struct RingOutlook {
  std::size_t other_nodes = 0;  // including those that only have a token
  std::size_t ring_nodes = 0;
  std::vector<std::string> down{};
};

// If no node responds, the token gives an estimate.
RingOutlook fetch_outlook(const std::string& config_file, const procedures::JoinToken& token) {
  const auto voters = std::ranges::count_if(token.peers, &node::NodeEntry::has_meta);
  RingOutlook estimate{token.peers.size(), static_cast<std::size_t>(voters)};
  auto config = config_of_cluster(config_file, {});
  if (!config) return estimate;
  config->nodes = token.peers;
  ProductionHost host{1};
  const auto answer = call_admin(host, *config, api::kListNodes);
  if (!answer || answer->status >= 400) return estimate;
  const auto list = decode_response<api::NodeList>(answer->body);
  RingOutlook outlook{.down = down_ring_nodes(list)};
  for (const api::RegisteredNode& node : list.nodes) {
    if (node.state == "departed" || node.name == token.node.name) continue;
    ++outlook.other_nodes;
    if (node.weight > 0) ++outlook.ring_nodes;
  }
  return outlook;
}

int start_joined_node(const procedures::JoinToken& token, const std::string& directory,
                      bool is_started) {
  const std::string config = directory + "/predastore.toml";
  fmt::print("node {} (id {:016x}) has joined; its configuration is in {}\n", token.node.name,
             token.node.id.value(), directory);
  print_console_url("http://" + node::default_console_address(token.node.s3_address));
  if (token.has_https)
    fmt::print("the other nodes serve S3 over HTTPS: set s3.tls_certificate and s3.tls_key in {}\n",
               config);
  const RingOutlook outlook = fetch_outlook(config, token);
  PREDA_CHECK_EXIT(kExitFailed, start_node(config, is_started));
  // The first nodes of a cluster with an automatic scheme need no operator.
  if (token.is_rs_automatic && outlook.other_nodes < cluster::kAutomaticNodes) {
    fmt::print(
        "the cluster assigns data to the running node automatically. Check `predastore status{}`\n",
        config == procedures::kInstalledConfig ? "" : " --config " + shell_word(config));
    for (const std::string& name : outlook.down)
      fmt::print(
          "node {} is down. If it has failed permanently, run as an operator when {} is in the "
          "ring:\n      predastore node rm {} --dead\n",
          name, token.node.name, shell_word(name));
  } else {
    if (token.is_rs_automatic && outlook.ring_nodes < cluster::kAutomaticNodes)
      fmt::print(
          "the first three running nodes, in the order of their joins, receive data "
          "automatically. Only for a later one:\n");
    fmt::print(
        "      when the node is up, run on the node where `cluster init` ran, or elsewhere with\n"
        "      an operator certificate (PREDASTORE_OPERATOR):\n"
        "{}      predastore ring assign {}\n"
        "      predastore ring apply --sum SUM\n",
        replacement_advice(outlook.down, token.node.name), shell_word(token.node.name));
  }
  return kExitOk;
}

// Neither the token nor another node passes this key on.
void remind_of_environment_key(const ClusterChoice& cluster) {
  const auto needs_variable = [](const api::MasterKey& key) {
    return std::ranges::any_of(key.versions, [](const api::MasterKeyVersion& version) {
      return version.provider == kms::kEnvironmentProvider && version.state != "retired";
    });
  };
  if (std::ranges::any_of(call_cluster(cluster, api::kListMasterKeys).body.keys, needs_variable))
    fmt::print(stderr,
               "note: the node needs the cluster's MINIO_KMS_SECRET_KEY. Set "
               "PREDASTORE_KMS_SECRET_KEY to that value for every start\n");
}

// Registers a new node and makes the token with which a machine becomes it. Here, where the
// authority is: its key goes nowhere.
int node_token(const ClusterChoice& cluster, const NodeTokenOptions& options) {
  warn_of_unusual_node_name(options.name);
  PREDA_TRY_EXIT(kExitConfig, const auto like,
                 config_of_cluster(cluster.config_file, cluster.directory));
  if (is_on_loopback(like) && !options.address.host.starts_with("127."))
    return fail(kExitFailed,
                fmt::format("the cluster listens only on {}, which {} cannot reach. Restart its "
                            "node with `predastore server DIR --host ADDRESS`. For a node that "
                            "starts with --config, see \"Change addresses\" in the manual",
                            like.cluster_address, options.address.host));
  const auto answer = fetch_announced_nodes(cluster, like);
  if (answer.exit_code != 0) return answer.exit_code;
  PREDA_TRY_EXIT(kExitFailed, const auto token, make_token(like, options, answer.body));
  PREDA_TRY_EXIT(kExitUsage, const auto line, procedures::encode_join_token(token));
  // Before the node is registered: a token that could not be written would leave a name in use.
  // An earlier token stays in its file until the cluster has replaced it.
  const bool creates_file = !options.out.empty() && !holds_earlier_token(options.out, token);
  if (creates_file) {
    PREDA_CHECK_EXIT(kExitFailed, host_files().create(options.out, line + "\n", kPrivateFile));
  }
  api::PutNode body;
  body.token = token.number;
  body.expires_ms = token.expires_ms;
  PREDA_CHECK_EXIT(kExitFailed, add_identity(like, token, options, body));
  const int registered = register_node(cluster, token.node, std::move(body));
  if (registered != kExitOk) {
    if (creates_file) ::unlink(options.out.c_str());
    return registered;
  }
  for (const api::RegisteredNode& listed : answer.body.nodes) {
    if (listed.name == options.name && listed.state != "departed")
      fmt::print(stderr, "revoked the unused token of node {} at {}\n", listed.name,
                 listed.cluster_address);
  }
  warn_of_shared_address(token.node, answer.body);
  if (options.out.empty()) {
    fmt::print("{}\n", line);
  } else if (!creates_file) {
    PREDA_CHECK_EXIT(kExitFailed, host_files().remove(options.out));
    PREDA_CHECK_EXIT(kExitFailed, host_files().create(options.out, line + "\n", kPrivateFile));
  }
  fmt::print(stderr,
             "node {} (id {:016x}) is registered; its token is valid for one join until {} UTC\n"
             "The token grants this node's identity: treat it as a password.\n"
             "next, on the new machine: predastore node join --token {}\n",
             options.name, token.node.id.value(), time_text(token.expires_ms),
             options.out.empty() ? "FILE" : shell_word(options.out));
  remind_of_environment_key(cluster);
  return kExitOk;
}

// Makes the node's directory from the token, once the cluster has written down that this machine
// (and no other one) has joined with it. Can be repeated when an answer was lost.
int node_join(const NodeJoinOptions& options) {
  PREDA_TRY_EXIT(kExitUsage, const auto pools, procedures::PoolOptions::parse(options.pools));
  const auto text = read_token(options);
  if (!text) return fail(exit_code_for(text.error().code), text.error().detail);
  PREDA_TRY_EXIT(kExitFailed, const auto token, procedures::decode_join_token(*text));
  // By this machine's clock, for a clear word; the cluster goes by its own.
  if (wall_now_ms() >= token.expires_ms)
    return fail(
        kExitFailed,
        fmt::format(
            "the token expired at {} UTC. Repeat `predastore node token {}` to create a new token",
            time_text(token.expires_ms), shell_word(token.node.name)));
  std::error_code error;
  std::string directory = fs::absolute(options.directory, error).lexically_normal().string();
  while (directory.size() > 1 && directory.back() == '/') directory.pop_back();
  const auto old = old_drives(options.drives_of, token);
  if (!old) return fail(exit_code_for(old.error().code), old.error().detail);
  const auto joined = join(token, directory, *old, pools, options.is_confirmed);
  if (!joined) return fail(exit_code_for(joined.error().code), joined.error().detail);
  const int exit_code = start_joined_node(token, directory, options.is_started);
  std::fflush(stdout);
  fs::remove_all(directory + ".joining", error);  // of an older version
  PREDA_CHECK_EXIT(kExitFailed, procedures::finish_join(host_files(), directory));
  // The token is of no use any more. Not what only looks like a file, such as /dev/stdin.
  if (fs::is_regular_file(fs::symlink_status(options.token_file, error)))
    fs::remove(options.token_file, error);
  return exit_code;
}

}  // namespace

void add_joining_commands(Command& node) {
  ClusterCommand token{node, "token", "Register a new node and create its join token"};
  auto& wanted = token.state<NodeTokenOptions>();
  token.runs(node_token, wanted);
  token.option("NAME", wanted.name, "Name of the new node").required();
  token.option("--ca", wanted.ca_directory,
               "Read ca.pem and ca.key from this directory (default: the directory of cluster.ca)");
  add_address_options(token, wanted.address);
  token.option("--valid-hours", wanted.valid_hours, "Set the validity period of the token")
      .range(1, 24 * 365)
      .shows_default();
  token.option("--out", wanted.out,
               "Write the token to this new file, with mode 0600 (default: standard output)");

  Command joining = node.command("join", "Join this machine to a cluster with a token");
  auto& options = joining.state<NodeJoinOptions>();
  joining.runs(node_join, options);
  joining
      .option("--token", options.token_file, "Read the token from this file; - is standard input")
      .required();
  joining
      .option("--dir,--data", options.directory,
              "Store the node's files here. With the default, data is stored in "
              "/var/lib/predastore and the systemd service is started")
      .shows_default();
  add_start_option(joining, options.is_started);
  joining.flag("--yes", options.is_confirmed,
               "Confirm a join although this machine does not have the token's address yet");
  add_pool_option(joining, options.pools);
  joining
      .option("--drives-of", options.drives_of,
              "Reuse the drives of the removed node with this configuration file")
      .excludes("--pool");
  add_adopt_command(node);
}

}  // namespace predastore::cli
