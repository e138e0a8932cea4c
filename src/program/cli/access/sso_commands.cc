#include <fmt/format.h>

#include "admin/api/options.h"
#include "admin/api/sso.h"
#include "cli/access/inputs.h"
#include "cli/cluster/cluster_command.h"
#include "cli/table.h"

namespace predastore::cli {
namespace {

void print_sso(const api::SsoStatus& status) {
  Table table;
  if (status.settings) {
    const api::SsoSettings& settings = *status.settings;
    table.add("provider", settings.url.value_or(""));
    table.add("client id", settings.client_id.value_or(""));
    if (settings.scopes != "") table.add("scopes", settings.scopes.value_or(""));
    table.add("claim", settings.claim.value_or(""));
    table.add("key days", std::to_string(settings.key_days.value_or(0)));
  } else {
    table.add("provider", "none; set one with `predastore sso set`");
  }
  if (status.from_minio_variables) table.add("set by", "MINIO_IDENTITY_OPENID variables");
  table.add("redirect URI",
            status.redirect_uri.empty() ? "none; this node's console is off" : status.redirect_uri);
  for (const auto& [name, value] : status.groups) table.add("group " + printable(name), value);
  table.print();
  if (status.problem) fmt::print(stderr, "warning: cannot use the provider: {}\n", *status.problem);
  if (status.settings && status.groups.empty() && !status.from_minio_variables)
    fmt::print(stderr,
               "note: nobody can sign in yet. Run `predastore group create NAME --sso-group GROUP "
               "--read BUCKET`\n");
}

int sso_set(const ClusterChoice& cluster, const api::SsoSettings& request) {
  if (api::has_no_fields(request))
    return fail(kExitUsage, "specify the provider's URL and --client-id, or a setting to change");
  const int code = call_cluster(cluster, api::kSetSso, {}, request).print(cluster, print_sso);
  if (code == kExitOk && (request.client_id || request.client_secret))
    fmt::print(stderr, "note: the client id and secret are not checked until somebody signs in\n");
  if (code == kExitOk && request.url)
    fmt::print(stderr,
               "note: register the redirect URI at the provider. If people open the console at "
               "another address, register that one, with its final slash\n");
  return code;
}

int sso_remove(const ClusterChoice& cluster, bool is_confirmed) {
  if (!is_confirmed)
    return fail(kExitUsage,
                "this suspends the keys, links and sessions of everyone who has signed in through "
                "the provider. Confirm it with --yes");
  const int code = call_cluster(cluster, api::kRemoveSso).exit_code;
  if (code != kExitOk) return code;
  fmt::print("{}\n",
             cluster.is_json() ? "{}" : "turned single sign-on off, and suspended its users");
  fmt::print(stderr,
             "note: if an apply file or MINIO_IDENTITY_OPENID variables declare the provider, "
             "remove it there too, or it returns\n");
  return kExitOk;
}

}  // namespace

void add_sso_commands(Command& root) {
  Command group = root.group("sso", "Manage single sign-on for people");
  ClusterCommand set{group, "set", "Set the OpenID Connect provider through which people sign in"};
  auto& request = set.state<api::SsoSettings>();
  set.runs(sso_set, request);
  set.option("URL", request.url, "The provider's issuer; omit it to change other settings")
      .non_empty();
  set.option("--client-id", request.client_id, "Use this client of the provider").non_empty();
  set.parsed("--client-secret-file", request.client_secret, load_input,
             "Read the client's secret from this file, or - for standard input")
      .non_empty()
      .value_name("FILE");
  set.option("--display-name", request.display_name, "Show this name on the sign-in button")
      .non_empty();
  set.option("--scopes", request.scopes,
             "Request these scopes, separated by spaces (default: profile, email and the claim's "
             "name, if offered)");
  set.option("--claim", request.claim, "Read a person's groups from this claim (default: groups)")
      .non_empty();
  set.option("--key-days", request.key_days,
             "Let personal keys work for this many days after a sign-in (default: 30)");
  ClusterCommand{group, "show", "Show the settings and the mapped groups, and check the provider"}
      .sends(api::kGetSso, print_sso);
  ClusterCommand remove{group, "rm", "Remove the provider, and suspend its users"};
  remove.runs(sso_remove, remove.flag("--yes", "Confirm that all personal keys stop working"));
  group.footer(
      "A person becomes a user at the first sign-in. Grant access with `group create "
      "--sso-group`.\n\n"
      "EXAMPLES\n"
      "    predastore sso set https://id.example.com --client-id s3 --client-secret-file secret\n"
      "    predastore sso set --key-days 7\n"
      "    predastore sso show\n"
      "    predastore sso rm --yes");
}

}  // namespace predastore::cli
