#pragma once

#include "cli/command.h"
#include "cli/exit_codes.h"

// Each function declares commands in the file that implements them. A command prints messages for
// people on standard error and results on standard output, and returns the exit code.
namespace predastore::cli {

void add_access_commands(Command& root);
void add_bench_command(Command& root);
void add_bucket_commands(Command& root);
void add_trash_commands(Command& root);
void add_cert_commands(Command& root);
void add_class_commands(Command& root);
void add_pool_commands(Command& root);
void add_cluster_commands(Command& root);
void add_config_commands(Command& root);
void add_debug_commands(Command& root);
void add_run_command(Command& root);
void add_demo_commands(Command& root);
void add_drive_commands(Command& root);
void add_drive_tools(Command& root);
void add_du_command(Command& root);
void add_env_command(Command& root);
void add_growth_commands(Command& root);
void add_heal_commands(Command& root);
void add_scrub_commands(Command& root);
void add_import_commands(Command& root);
void add_kms_commands(Command& root);
void add_lifecycle_commands(Command& root);
void add_meta_commands(Command& root);
void add_recover_command(Command& root);
void add_replication_commands(Command& root);
void add_server_commands(Command& root);
void add_sso_commands(Command& root);
void add_standby_commands(Command& root);
void add_status_command(Command& root);
void add_mute_commands(Command& health, const std::string& config_file,
                       const std::string& directory);
void add_target_commands(Command& root);
void add_topology_commands(Command& root);
void add_trace_command(Command& root);
void add_watch_command(Command& root);

// Subcommands that are not in the file of their group.
void add_backup_commands(Command& meta);
void add_bucket_empty_command(Command& bucket);
void add_bucket_restore_command(Command& bucket);
void add_cluster_init_command(Command& cluster);
void add_cert_list_command(Command& cert);
void add_confirm_time_command(Command& cluster);
void add_config_show_command(Command& config);
void add_joining_commands(Command& node);
void add_node_add_command(Command& node);
void add_node_show_command(Command& node);
void add_placement_command(Command& bucket);
void add_retention_commands(Command& standby);
void add_standby_reports(Command& standby);

}  // namespace predastore::cli
