#include <fmt/format.h>

#include <filesystem>

#include "base/shell_word.h"
#include "cli/cluster/cluster_command.h"
#include "cli/cluster/running_servers.h"
#include "cli/cluster/s3_access.h"

namespace predastore::cli {
namespace {

// The configuration file lacks a certificate that the server got from a variable or a flag.
bool is_running_with_https(const std::string& config_file) {
  return std::ranges::any_of(find_running_servers().own, [&](const RunningServer& server) {
    std::error_code ignored;
    return !server.certificate_file.empty() &&
           std::filesystem::equivalent(server.config_file, config_file, ignored);
  });
}

// The secret comes from a file, never from the admin API, so the file's mode decides who gets it.
int print_client_variables(const ClusterChoice& cluster) {
  PREDA_TRY_EXIT(kExitNotFound, const auto location,
                 locate_cluster(cluster.config_file, cluster.directory));
  PREDA_TRY_EXIT(kExitConfig, const S3Access local, load_s3_access(location));
  const auto key = load_local_root_key(local);
  if (!key && local.root_key_file.empty())
    return fail(kExitNotFound,
                "this node has no file with a root key. Use the key in the server's variables, "
                "run the command on the first node, or create a key with `predastore key create`");
  if (!key)
    return fail(exit_code_for(key.error().code),
                key.error().detail +
                    ". Only root and the file's owner can print the root key. Create other keys "
                    "with `predastore key create`");
  std::string endpoint = local.endpoints.at(0);
  if (endpoint.starts_with("http:") && is_running_with_https(location.config_file))
    endpoint.insert(4, "s");
  fmt::print(
      "export AWS_ENDPOINT_URL={} AWS_ACCESS_KEY_ID={} AWS_SECRET_ACCESS_KEY={} "
      "AWS_DEFAULT_REGION={}",
      shell_word(endpoint), shell_word(key->access_key_id), shell_word(key->secret_access_key),
      shell_word(local.region));
  if (!local.ca_file.empty())
    fmt::print(" AWS_CA_BUNDLE={0} SSL_CERT_FILE={0} NODE_EXTRA_CA_CERTS={0}",
               shell_word(local.ca_file));
  fmt::print("\n");
  return kExitOk;
}

}  // namespace

void add_env_command(Command& root) {
  Command env = root.command("env", "Print the endpoint and the root key as an export command");
  auto& cluster = env.state<ClusterChoice>();
  add_lookup_options(env, cluster);
  env.runs(print_client_variables, cluster);
  env.footer(
      "The output contains the secret of the root key, which has full access. Give each "
      "application its own key from `predastore key create` instead.\n\n"
      "The command reads root_key.toml, so it works only for root and the file's owner. The "
      "server may be stopped. The file is outdated if you have rotated or removed that key, or set "
      "your own. "
      "PREDASTORE_ROOT_ACCESS_KEY and PREDASTORE_ROOT_SECRET_KEY take precedence, as they do for "
      "the server.\n\n"
      "EXAMPLES\n"
      "    eval \"$(predastore env)\"\n"
      "    predastore env --dir ./s3");
}

}  // namespace predastore::cli
