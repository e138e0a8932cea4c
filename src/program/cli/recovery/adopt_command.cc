#include "cli/recovery/adopt_command.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/shell_word.h"
#include "cli/cluster/admin_client.h"
#include "cli/exit_codes.h"
#include "cli/installed.h"
#include "cli/recovery/key_search.h"
#include "cli/server/variables.h"
#include "cli/terminal.h"
#include "crypto/trust.h"
#include "drives/drive_edit.h"
#include "procedures/keys/ca_files.h"
#include "procedures/recovery/found_keys.h"
#include "procedures/start/start_checks.h"

namespace predastore::cli {
namespace {

int node_adopt(const procedures::AdoptionOptions& options) {
  const Result<procedures::Adoption> adoption = plan_adoption_here(options);
  if (!adoption) return fail(exit_code_for(adoption.error().code), adoption.error().detail);
  procedures::DriveSurvey survey;
  PREDA_CHECK_EXIT(kExitFailed, procedures::check_not_running(survey, adoption->config));
  if (const auto& obstacle = adoption->obstacle) return fail(kExitFailed, obstacle->detail);
  for (const std::string& line : adoption->lines) fmt::print("{}\n", printable(line));
  const std::string& file = adoption->config_file;
  if (!adoption->is_needed) {
    fmt::print("nothing was changed: {} already configures these drives\n", file);
    return kExitOk;
  }
  if (const Result<void> done = procedures::adopt(*adoption); !done)
    return fail(kExitFailed, done.error().detail + ". Correct this, and repeat the command");
  fmt::print("adopted the drives; the configuration is {}\n", file);
  for (const std::string& step : adoption->next_steps) fmt::print("next: {}\n", printable(step));
  fmt::print("next: check the metadata and the keys with `predastore recover --config {}`\n",
             shell_word(file));
  PREDA_CHECK_EXIT(kExitFailed, start_node(file, false));
  return kExitOk;
}

Result<procedures::AdoptionVariable> load_adoption_variable(const char* name) {
  PREDA_TRY(const NamedValue variable, Variables::of_process().load({name}));
  return procedures::AdoptionVariable{variable.name, variable.text};
}

Result<void> restore_authority(const procedures::AdoptionOptions& options) {
  PREDA_TRY(const auto secret, load_recovery_key(options.secret_file));
  if (!secret) return make_error(ErrorCode::InvalidArgument, "--secret-file is required");
  std::string path = options.config_file;
  if (path.empty()) path = config_from_environment().value_or(procedures::kInstalledConfig);
  PREDA_TRY(const auto file, drives::ConfigFile::load(path));
  PREDA_TRY(const std::string trusted, node::load_text(file.config.ca_file));
  PREDA_TRY(const auto kit, kms::open_kit(procedures::load_node_kit(file.config), *secret));
  const auto authority = std::ranges::find_if(kit.authorities, [&trusted](const auto& each) {
    return crypto::is_signed_by(trusted, each.cert_pem());
  });
  if (authority == kit.authorities.end())
    return make_error(ErrorCode::NotFound,
                      "the recovery secret does not protect the CA of this node. Try another "
                      "node, or replace the CA with `predastore cert rotate`");
  const std::string name = procedures::recovered_operator_name();
  PREDA_CHECK(
      procedures::create_authority_files(host_files(), options.ca_directory, *authority, name));
  fmt::print(
      "restored the CA in {0}, with the new operator {1}\n"
      "next: export PREDASTORE_OPERATOR={0}/operator.pem\n",
      shell_word(options.ca_directory), name);
  return {};
}

}  // namespace

Result<procedures::Adoption> plan_adoption_here(procedures::AdoptionOptions options) {
  options.default_config_file =
      drives::absolute_path(config_from_environment().value_or(procedures::kInstalledConfig));
  options.default_drives = load_adoption_variable("PREDASTORE_DIR");
  options.cluster_secret = load_adoption_variable("PREDASTORE_CLUSTER_SECRET");
  if (!options.recovery_key) {
    PREDA_TRY(options.recovery_key, load_recovery_key(options.secret_file));
  }
  options.now_ms = wall_now_ms();
  return procedures::plan_adoption(options);
}

void add_adoption_options(Command& command, procedures::AdoptionOptions& options) {
  command.option("DRIVE", options.drives,
                 "Directories of the node's data disks (default: those of the configuration, "
                 "PREDASTORE_DIR or /var/lib/predastore)");
  command.option("--config", options.config_file,
                 "Use or create this configuration file (default: its previous path)");
  command.option("--host", options.host,
                 "Advertise this host name or IP address (default: the previous address)");
  add_secret_option(command, options.secret_file);
  command.option("--keyring", options.keyring_file, "Read master keys from this keyring or export");
  command.option(
      "--certificate", options.certificate_file,
      "Install this certificate from `cert issue`, with its key and the ca.pem next to it");
  command
      .option("--ca", options.ca_directory,
              "Issue the certificates with ca.pem and ca.key in this directory")
      .excludes("--certificate");
  command
      .flag("--new-ca", options.creates_ca,
            "Replace a CA whose key is lost; all other nodes then need new certificates")
      .excludes("--certificate");
  command.flag("--allow-missing-drives", options.allows_missing_drives,
               "Adopt the drives even if too many others are lost");
}

void add_cert_restore_command(Command& cert) {
  Command command =
      cert.command("restore", "Restore the CA and an operator with the recovery secret");
  auto& options = command.state<procedures::AdoptionOptions>();
  command
      .option("--ca", options.ca_directory,
              "Write ca.pem, ca.key and an operator to this directory")
      .required();
  add_secret_option(command, options.secret_file);
  command.option("--config", options.config_file, "Use the node with this configuration file");
  command.runs([&options] {
    const Result<void> done = restore_authority(options);
    return done ? kExitOk : fail(exit_code_for(done.error().code), done.error().detail);
  });
  command.footer(
      "Works on any node, which may be running.\n\n"
      "EXAMPLES\n    predastore cert restore --secret-file secret --ca ca");
}

void add_adopt_command(Command& node) {
  Command command = node.command("adopt", "Restore a stopped node's configuration from its drives");
  auto& options = command.state<procedures::AdoptionOptions>();
  command.runs(node_adopt, options);
  add_adoption_options(command, options);
  command.footer(
      "EXAMPLES\n"
      "    predastore node adopt /var/lib/predastore --secret-file secret --host 10.0.0.1\n"
      "    predastore node adopt /mnt/a /mnt/b --certificate n2.pem\n\n"
      "SEE ALSO\n"
      "  predastore recover, predastore cert issue");
}

}  // namespace predastore::cli
