#include <fmt/format.h>
#include <fmt/ranges.h>

#include "admin/api/options.h"
#include "admin/api/sso.h"
#include "cli/access/inputs.h"
#include "cli/cluster/cluster_command.h"
#include "cli/table.h"

namespace predastore::cli {
namespace {

void warn_about_people(const api::SsoStatus& status) {
  for (const api::SsoPeople& each : status.former_people)
    fmt::print(stderr,
               "warning: the users of the former provider {0} ({1}) are suspended, and keep their "
               "names. If their people have the same sub claims at the current provider, run "
               "`predastore sso set --people-of {0}`. Otherwise remove them with `predastore user "
               "rm`\n",
               each.provider, each.users);
  if (!status.skipped_policies.empty())
    fmt::print(stderr,
               "warning: people cannot sign in if their claim names a policy that an import has "
               "skipped: {}. Create each with `predastore policy create`\n",
               fmt::join(status.skipped_policies, ", "));
  if (status.rejects_unknown_values == true)
    fmt::print(stderr,
               "note: a claim value that names no policy or group rejects the sign-in. If no "
               "policy with a Deny is missing, ignore such values with `predastore group create "
               "others --sso-group '*'`\n");
}

void print_sso(const api::SsoStatus& status) {
  Table table;
  if (status.settings) {
    const api::SsoSettings& settings = *status.settings;
    table.add("provider", settings.url.value_or(""));
    table.add("client id", settings.client_id.value_or(""));
    if (status.has_client_secret == false) table.add("client secret", "none");
    if (settings.scopes != "") table.add("scopes", settings.scopes.value_or(""));
    table.add("claim", settings.claim.value_or(""));
    table.add("key days", std::to_string(settings.key_days.value_or(0)));
  } else {
    table.add("provider", "none; set one with `predastore sso set`");
  }
  if (status.settings && status.people) table.add("people", std::to_string(status.people->users));
  if (status.from_minio_variables) table.add("set by", "MINIO_IDENTITY_OPENID variables");
  table.add("redirect URI",
            status.redirect_uri.empty() ? "none; this node's console is off" : status.redirect_uri);
  for (const auto& [name, value] : status.groups) table.add("group " + printable(name), value);
  table.print();
  if (status.problem) fmt::print(stderr, "warning: cannot use the provider: {}\n", *status.problem);
  warn_about_people(status);
  if (status.settings && status.groups.empty() && !status.from_minio_variables)
    fmt::print(stderr,
               "note: nobody can sign in yet. Run `predastore group create NAME --sso-group GROUP "
               "--read BUCKET`\n");
}

// The node rejects a request that lacks a necessary answer, so this only saves a second attempt.
int ask_for_same_people(const ClusterChoice& cluster, api::SetSso& request) {
  if (!request.url || request.same_people.has_value() || !is_interactive()) return kExitOk;
  const auto shown = call_cluster(cluster, api::kGetSso);
  if (shown.exit_code != kExitOk) return shown.exit_code;
  const std::optional<api::SsoPeople>& people = shown.body.people;
  const std::string issuer =
      request.url->substr(0, request.url->find("/.well-known/openid-configuration"));
  if (!people || people->provider == issuer) return kExitOk;
  const std::string reply = read_reply(fmt::format(
      "People have signed in through {} (users: {}). Who signs in through {}?\n"
      "  same  the same people, with the same sub claims. They keep their users and keys\n"
      "  new   other people, or other sub claims. The existing users are suspended\n"
      "[same/new] ",
      people->provider, people->users, printable(issuer)));
  if (reply != "same" && reply != "new")
    return fail(kExitUsage, "changed nothing, because the reply was neither same nor new");
  request.same_people = reply == "same";
  return kExitOk;
}

void report_people(const api::SetSso& request, const api::SsoStatus& status) {
  if (status.kept_users)
    fmt::print(stderr, "note: users that now belong to this provider: {}\n", *status.kept_users);
  if (status.released_users)
    fmt::print(stderr, "note: users that stay with the former provider{}: {}\n",
               request.people_of ? ", because their people already have new users" : "",
               *status.released_users);
  if (request.same_people.has_value() && !status.kept_users && !status.released_users)
    fmt::print(stderr, "note: moved no user, because the issuer is the same or had no people\n");
}

int sso_set(const ClusterChoice& cluster, api::SetSso request) {
  if (api::has_no_fields(request))
    return fail(kExitUsage, "specify the provider's URL and --client-id, or a setting to change");
  if (const int code = ask_for_same_people(cluster, request); code != kExitOk) return code;
  const auto reply = call_cluster(cluster, api::kSetSso, {}, request);
  const int code = reply.print(cluster, print_sso);
  if (code == kExitOk) report_people(request, reply.body);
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
  auto& request = set.state<api::SetSso>();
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
  set.flag("--same-people", request.same_people,
           "Confirm that a new issuer has the same people and sub claims; they keep their users");
  set.flag("--new-people", request.same_people,
           "Confirm that a new issuer has other people; the existing users are suspended", false)
      .excludes("--same-people");
  set.option("--people-of", request.people_of,
             "Bind the users of this former provider to the current one, by their sub claims")
      .non_empty()
      .value_name("PROVIDER");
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
      "    predastore sso set https://login.example.com --same-people\n"
      "    predastore sso show\n"
      "    predastore sso rm --yes");
}

}  // namespace predastore::cli
