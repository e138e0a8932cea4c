#pragma once

#include <optional>
#include <string>

#include "admin/access/grants.h"
#include "admin/api/access.h"
#include "cli/cluster/cluster_command.h"

namespace predastore::cli {

// The options that access commands share.
struct AccessArguments {
  const ClusterChoice& cluster;
  std::string account = api::kFirstAccount;
  std::string name{};
  std::string file{};  // a policy
  admin::Grants grants{};
  bool clears_permissions = false;

  // The policy document from `file` or `grants`; nullopt if no option specifies one.
  Result<std::optional<std::string>> load_policy() const;
  // Names the buckets of `grants` that do not exist, which reveals typing errors.
  void note_missing_buckets() const;
  // Prints the message if a request without a response body succeeded. Returns the exit code.
  int confirm(const RawReply& reply, const std::string& message) const;
};

class AccessCommand : public ClusterCommand {
 public:
  using ClusterCommand::ClusterCommand;

  AccessCommand& named(Text help);
  AccessCommand& with_key_id();
  AccessCommand& in_account();
  AccessCommand& with_permissions(Text file_option = "--policy");
  // These reject empty values.
  Option value(Text name, auto& field, Text help) { return option(name, field, help).non_empty(); }
  Option list(Text name, auto& field, Text help) { return value(name, field, help).one_per_use(); }

  // As Command::runs(), with `given` as the first argument.
  void runs(auto run, auto&... fields) { Command::runs(run, given, fields...); }

  AccessArguments& given = state(AccessArguments{cluster_});
};

void add_key_commands(Command& root);
void add_identity_commands(Command& root);

}  // namespace predastore::cli
