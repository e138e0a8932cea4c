#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace predastore::node {
struct Config;
struct StartupOptions;
}  // namespace predastore::node

// One function a command; each returns the exit code (exit_codes.h) and has said everything that
// is to be said. Messages for people go to standard error, results to standard output.
namespace predastore::cli {

struct DemoOptions {
  std::string directory;
  std::uint32_t node_count = 3;
  std::string rs = "2+1";
  std::uint16_t s3_port = 9000;
  std::uint32_t drive_count = 1;  // of each node
  std::string drive_capacity;     // of each drive
  std::string settings_file;      // empty: none
  bool has_tls = false;
  bool is_detached = false;
  // Which of them the user named: a cluster that exists has its own and is not changed by these.
  bool has_node_count = false;
  bool has_rs = false;
  bool has_drive_count = false;
  bool has_s3_port = false;
};
int demo_run(const DemoOptions& options);
int demo_env(const std::string& directory);
int demo_kill(const std::string& directory, std::uint32_t number);
int demo_start(const std::string& directory, std::uint32_t number);
int demo_pause(const std::string& directory, std::uint32_t number);
int demo_resume(const std::string& directory, std::uint32_t number);
int demo_stop(const std::string& directory);
int demo_check(const std::string& directory);  // an object there and back, through every node

// The log goes to a file, or to standard error where there is no name.
int serve(const std::string& config_file, const node::StartupOptions& startup,
          const std::string& log_file);
int serve(node::Config config, const std::string& log_file);
int config_check(const std::string& config_file, bool is_json);

struct ClusterChoice;
// `wait` is the longest time to wait for a healthy cluster, as the user typed it.
int status(const ClusterChoice& cluster, const std::optional<std::string>& wait);
// The answer of the administration for people.
std::string status_text(const std::string& json);

// `bucket` and `cluster`: what operators set in the replicated metadata.
struct OptionsCommand {
  std::string action;       // create, ls, show, set, reconcile
  std::string bucket;       // empty with show: all of them
  std::string compression;  // empty: as it is
  std::string rs;           // empty: as it is
  std::string quota;        // "10GiB", "none"; empty: as it is
  std::string sweep;        // "on", "off"; empty: as it is
  std::string upgrade;      // "auto", "now", "hold"; empty: as it is
  std::string admin;        // "operators", "nodes"; empty: as it is
  std::optional<std::uint32_t> inline_max_bytes;
  std::string new_buckets;      // "private", "open"; empty: unchanged
  std::string minio_clients;    // "on", "off"; empty: unchanged
  std::string minio_profile;    // "on", "off"; empty: unchanged
  std::string leading_slashes;  // "keep", "strip"; empty: unchanged
  std::string rebuild_after;    // a duration, or "never"; empty: unchanged
  std::string degraded_writes;  // "protect", "allow", "reject"; empty: unchanged
  std::string drive_speed;      // a size; empty: unchanged
  std::string bulk_transport;   // "quic", "tcp"; empty: unchanged
  std::string encryption;       // "on", "off"; empty: unchanged
  std::string keep_changes;     // a duration, or "off"; empty: unchanged
  std::string backlog_limit;    // a size, or "default"; empty: unchanged
  std::string when_full;        // "drop", "refuse"; empty: unchanged
  bool is_public = false;
  bool is_private = false;
};
int bucket_create(const ClusterChoice& cluster, const OptionsCommand& command);
int bucket_options(const ClusterChoice& cluster, const OptionsCommand& command);
int cluster_options(const ClusterChoice& cluster, const OptionsCommand& command);

struct CertOptions {
  std::string directory = ".";
  std::string cluster_id;  // hex; empty: a new one
  std::string node_id;     // hex; empty: a new one
  std::vector<std::string> hosts;
  std::string out;   // files out.pem and out.key
  std::string name;  // of an operator or a monitor
  std::string file;
  std::vector<std::string> files;  // of renew
  int lifetime_days = 365;         // of renew
  bool is_json = false;            // of show
};
int cert_init(const CertOptions& options);
int cert_issue(const CertOptions& options);
int cert_operator(const CertOptions& options);
int cert_monitor(const CertOptions& options);
int cert_show(const CertOptions& options);
int cert_renew(const CertOptions& options);

struct FsckCommand {
  std::string data_directory;  // of one node, with drives/<d>/ in it
  std::string config_file;     // or its configuration, wherever its drives are
  bool repair_kv = false;
  bool is_json = false;
};
int fsck(const FsckCommand& options);
int inspect(const std::string& file);  // a shard file

// "error: ..." on standard error; returns `code`.
int fail(int code, const std::string& message);

}  // namespace predastore::cli

// As PREDA_CHECK and PREDA_TRY, for commands: these print the error and return the exit code.
#define PREDA_EXIT_IMPL(code, tmp, ...) \
  auto tmp = (__VA_ARGS__);             \
  if (!tmp.has_value()) return fail(code, tmp.error().detail)
#define PREDA_TRY_EXIT_IMPL(code, tmp, decl, ...) \
  PREDA_EXIT_IMPL(code, tmp, __VA_ARGS__);        \
  decl = *std::move(tmp)
#define PREDA_CHECK_EXIT(code, ...) PREDA_EXIT_IMPL(code, PREDA_UNIQUE(preda_result_), __VA_ARGS__)
#define PREDA_TRY_EXIT(code, decl, ...) \
  PREDA_TRY_EXIT_IMPL(code, PREDA_UNIQUE(preda_result_), decl, __VA_ARGS__)
