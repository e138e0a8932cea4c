#include "cli/cluster/class_commands.h"

#include <fmt/format.h>

#include <memory>

#include "admin/api/classes.h"
#include "cli/cluster/admin_call.h"
#include "cli/cluster/cluster_options.h"
#include "cli/commands.h"

namespace predastore::cli {
namespace {

struct ClassOptions : AskingArguments {
  std::string name;
  api::SetStorageClass settings;
};

void print_classes(const api::StorageClassList& list) {
  constexpr const char* kLine = "{:<20}  {:<7}  {}\n";
  fmt::print(kLine, "CLASS", "RS", "COMPRESSION");
  for (const api::StorageClass& each : list.classes)
    fmt::print(kLine, each.name, each.rs, each.compression);
}

void print_changed_class(const api::StorageClass& changed) {
  print_classes({.classes = {changed}});
  fmt::print(
      "\nNew objects of this class use these settings. Existing ones change to its scheme at the\n"
      "next migration: `predastore rs migrate --all`, or automatic growth.\n");
  if (changed.rs.ends_with("+0"))
    fmt::print(stderr,
               "warning: {} has no parity, so one failed drive loses objects of this class\n",
               changed.name);
}

int set_class(const ClassOptions& options) {
  if (!options.settings.rs && !options.settings.compression)
    return fail(kExitUsage, "specify a setting to change, such as --rs 3+2");
  return call_cluster(options.cluster, api::kSetClass, {options.name}, options.settings)
      .print(options.cluster, print_changed_class);
}

// The name becomes part of a path. The server decides which classes exist.
std::string class_name_error(const std::string& name) {
  if (!name.empty() && name.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ_") == std::string::npos)
    return {};
  return fmt::format("\"{}\" is not a valid storage class; see `predastore class ls`", name);
}

}  // namespace

void add_class_commands(CLI::App& root, std::function<int()>* command) {
  auto options = make_arguments<ClassOptions>(command);
  CLI::App* group = add_family(root, "class", "Manage storage classes");
  add_asking_command(*group, options, "ls", "List the storage classes",
                     print_action(api::kListClasses, print_classes));
  CLI::App* set = add_asking_command(*group, options, "set",
                                     "Set the scheme or compression of a storage class", set_class);
  CLI::App* reset =
      add_asking_command(*group, options, "rm", "Remove the settings of a storage class",
                         print_action(api::kResetClass, print_changed_class, &ClassOptions::name));
  for (CLI::App* app : {set, reset}) {
    app->add_option("NAME", options->name, "Storage class, such as STANDARD_IA")
        ->required()
        ->check(class_name_error);
  }
  set->add_option("--rs", options->settings.rs,
                  "Set the Reed-Solomon scheme, as DATA+PARITY, or default");
  set->add_option("--compression", options->settings.compression,
                  "Compress new objects with this algorithm")
      ->check(CLI::IsMember({"default", "none", "lz4", "snappy", "zstd"}));
  group->footer(
      "Clients select a class with x-amz-storage-class or a lifecycle rule. Where a class\n"
      "has the setting default, objects use the setting of their bucket.\n\n"
      "EXAMPLES\n"
      "    predastore class ls\n"
      "    predastore class set STANDARD_IA --rs 3+2 --compression zstd\n"
      "    predastore class rm STANDARD_IA\n\n"
      "SEE ALSO\n"
      "  predastore bucket, predastore rs");
}

}  // namespace predastore::cli
