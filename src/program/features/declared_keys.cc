#include "access/rules/revoked_secrets.h"
#include "admin/access/apply.h"
#include "features/features.h"

namespace predastore::features {
namespace {

constexpr cluster::Advice kRevokedSecretAdvice{
    "revoked_secret",
    "Replace or remove the key in the environment or the apply file. A changed environment needs a "
    "restart."};
constexpr cluster::Advice kApplyFileAdvice{
    "apply_file",
    "Correct the file, and check it with `predastore apply FILE --dry-run`."};

Task<Result<FeatureHealth>> check_declared_keys(const Host* host, Instant deadline) {
  PREDA_CO_TRY(const auto state, co_await host->identities.latest(deadline));
  const node::Config& config = host->options.config;
  FeatureHealth health;
  const auto warn = [&](const std::string& place, const std::string& id) {
    health.findings.push_back({{.node = config.node_name, .advice = &kRevokedSecretAdvice},
                               place + " of node " + config.node_name +
                                   " declares a revoked secret for access key " + id});
  };
  const auto& root = config.startup.root_key;
  if (root && !config.startup.minio.uses_default_key &&
      access::is_root_secret_revoked(*state, {root->access_key_id, root->secret_access_key}))
    warn("the environment", root->access_key_id);
  if (config.startup.manifest != nullptr) {
    for (const std::string& id :
         admin::find_revoked_keys(*state, *config.startup.current_manifest()))
      warn("the apply file", id);
  }
  if (const node::ApplyFile* file = config.startup.apply_file.get()) {
    const std::string& problem = file->read_error.empty() ? file->apply_error : file->read_error;
    if (!problem.empty())
      health.findings.push_back(
          {{.node = config.node_name, .advice = &kApplyFileAdvice},
           "the apply file of node " + config.node_name + " is not applied: " + problem});
  }
  co_return health;
}

}  // namespace

void attach_declared_keys(Registry& registry, const Host& host, Shared& /*shared*/) {
  const node::StartupOptions& startup = host.options.config.startup;
  if (!startup.root_key && startup.manifest == nullptr) return;
  registry.health({"declared keys", std::bind_front(check_declared_keys, &host)});
}

}  // namespace predastore::features
