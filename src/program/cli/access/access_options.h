#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "admin/api/access.h"
#include "cli/access/grants.h"
#include "cli/cluster/cluster_options.h"

namespace predastore::cli {

// The options of all access commands.
struct AccessArguments : AskingArguments {
  std::string account = api::kFirstAccount;
  std::string name{};
  std::string file{};  // a policy, or the manifest
  Grants grants{};
  bool clears_permissions = false;
  api::PolicyHolders holders{};
  std::vector<std::string> policies{};
  std::string requests_per_second{};
  std::string bytes_per_second{};
  std::string user{};
  bool is_root = false;
  bool is_for_standby = false;
  std::string description{};
  std::string expires{};
  std::string secret_file{};
  std::string secret_variable{};
  std::string account_id{};
  api::Explain explain{};
  bool is_dry_run = false;

  // The policy document from `file` or `grants`; nullopt if no option specifies one.
  Result<std::optional<std::string>> load_policy() const;
  // Names the buckets of `grants` that do not exist, which reveals typing errors.
  void note_missing_buckets() const;
  // Prints the message if a request without a response body succeeded. Returns the exit code.
  int confirm(const RawReply& reply, const std::string& message) const;
};
using AccessArgumentsPtr = std::shared_ptr<AccessArguments>;

// Adds one subcommand and its options. Empty values are rejected, so that an unset shell variable
// cannot remove a restriction.
class AccessCommand {
 public:
  AccessCommand(CLI::App& parent, const AccessArgumentsPtr& arguments, const std::string& name,
                const std::string& help, std::function<int(const AccessArguments&)> run);

  AccessCommand& named(const char* help);
  AccessCommand& with_key_id();
  AccessCommand& in_account();
  AccessCommand& with_permissions(const char* file_option = "--policy");
  // A name without dashes is a required positional argument.
  AccessCommand& option(const char* name, std::string& value, const char* help);
  AccessCommand& option(const char* name, std::vector<std::string>& values, const char* help);
  AccessCommand& flag(const char* name, bool& value, const char* help);
  CLI::App& app() { return app_; }

 private:
  CLI::App& app_;
  AccessArguments& arguments_;
};

void add_key_commands(CLI::App& root, const AccessArgumentsPtr& arguments);
void add_identity_commands(CLI::App& root, const AccessArgumentsPtr& arguments);

}  // namespace predastore::cli
