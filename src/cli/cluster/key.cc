#include <fmt/format.h>

#include "access/access_keys.h"
#include "admin/api/keys.h"
#include "cli/cluster/admin_call.h"
#include "cli/cluster/answer_fields.h"
#include "cli/commands.h"
#include "cli/exit_codes.h"

namespace predastore::cli {

namespace {

void print_keys(const api::KeyList& list) {
  constexpr const char* kLine = "{:<20}  {:<8}  {:<19}  {:<19}  {}\n";
  fmt::print(kLine, "ID", "STATE", "CREATED (UTC)", "SECRET SINCE (UTC)", "DESCRIPTION");
  for (const api::Key& key : list.keys)
    fmt::print(kLine, key.access_key_id, key.enabled ? "enabled" : "disabled",
               time_text(key.created_ms), time_text(key.secret_changed_ms), key.description);
}

// The notice goes to standard error, so that scripts can parse standard output.
void print_secret(const api::KeyWithSecret& key) {
  fmt::print(stderr, "The secret is shown this once.\n");
  fmt::print("access_key_id     {}\nsecret_access_key {}\n", key.access_key_id,
             key.secret_access_key);
}

void print_key_state(const api::Key& key) {
  fmt::print("{} is {}\n", key.access_key_id, key.enabled ? "enabled" : "disabled");
}

}  // namespace

int key(const KeyCommand& command) {
  if (!command.id.empty() && !access::is_access_key_id(command.id))
    return fail(kExitUsage, fmt::format("\"{}\" is no access key id", command.id));
  const ClusterChoice cluster{command.config_file, command.directory,
                              command.is_json ? "json" : "table"};
  if (command.action == "ls")
    return call_cluster(cluster, api::kListKeys).print(cluster, print_keys);
  if (command.action == "create")
    return call_cluster(cluster, api::kCreateKey, {}, {command.description})
        .print(cluster, print_secret);
  if (command.action == "rotate")
    return call_cluster(cluster, api::kRotateKey, {command.id}).print(cluster, print_secret);
  if (command.action == "rm") {
    return call_cluster(cluster, api::kRemoveKey, {command.id}).print(cluster, [&](api::Empty) {
      fmt::print("{} is removed\n", command.id);
    });
  }
  const auto endpoint = command.action == "enable" ? api::kEnableKey : api::kDisableKey;
  return call_cluster(cluster, endpoint, {command.id}).print(cluster, print_key_state);
}

}  // namespace predastore::cli
