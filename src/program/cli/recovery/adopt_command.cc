#include "cli/recovery/adopt_command.h"

#include <fmt/format.h>

#include "cli/cluster/admin_client.h"
#include "cli/exit_codes.h"
#include "cli/installed.h"
#include "cli/server/variables.h"
#include "cli/terminal.h"
#include "procedures/start/start_checks.h"

namespace predastore::cli {
namespace {

int node_adopt(const procedures::AdoptionOptions& options) {
  const Result<procedures::Adoption> adoption = plan_adoption_here(options);
  if (!adoption) return fail(exit_code_for(adoption.error().code), adoption.error().detail);
  procedures::DriveSurvey survey;
  PREDA_CHECK_EXIT(kExitFailed, procedures::check_not_running(survey, adoption->config));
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
  fmt::print("next: check the metadata with `predastore recover --config {}`\n", file);
  PREDA_CHECK_EXIT(kExitFailed, start_node(file, false));
  return kExitOk;
}

Result<procedures::AdoptionVariable> load_adoption_variable(const char* name) {
  PREDA_TRY(const NamedValue variable, Variables::of_process().load({name}));
  return procedures::AdoptionVariable{variable.name, variable.text};
}

}  // namespace

Result<procedures::Adoption> plan_adoption_here(procedures::AdoptionOptions options) {
  options.default_config_file =
      drives::absolute_path(config_from_environment().value_or(procedures::kInstalledConfig));
  options.default_drives = load_adoption_variable("PREDASTORE_DIR");
  options.cluster_secret = load_adoption_variable("PREDASTORE_CLUSTER_SECRET");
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
      .excludes("--certificate")
      .excludes("--ca");
  command.flag("--allow-missing-drives", options.allows_missing_drives,
               "Adopt the drives even if too many others are lost");
}

void add_adopt_command(Command& node) {
  Command command = node.command("adopt", "Restore a stopped node's configuration from its drives");
  auto& options = command.state<procedures::AdoptionOptions>();
  command.runs(node_adopt, options);
  add_adoption_options(command, options);
  command.footer(
      "EXAMPLES\n"
      "    predastore node adopt /var/lib/predastore --host 10.0.0.1\n"
      "    predastore node adopt /mnt/a /mnt/b --certificate n2.pem\n\n"
      "SEE ALSO\n"
      "  predastore recover, predastore cert issue");
}

}  // namespace predastore::cli
