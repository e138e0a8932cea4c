#include "features/features.h"

namespace predastore::features {
namespace {

constexpr cluster::Advice kReadOnlyAdvice{
    "read_only",
    "Copy the objects to another server. Then repair or replace the disk, and restart the node.",
    nullptr, true};

// No failure is allowed: the node verifies neither its shards nor its metadata copies.
Task<Result<FeatureHealth>> report_read_only(const node::Config* config, Instant /*deadline*/) {
  FeatureHealth health;
  health.add_error(kReadOnlyAdvice, config->read_only_reason, {config->node_name});
  health.needs.push_back({cluster::NeedKind::unverified});
  co_return health;
}

}  // namespace

void attach_read_only(Registry& registry, const Host& host, Shared& /*shared*/) {
  if (host.options.config.read_only_reason.empty()) return;
  registry.health({"the file system", std::bind_front(report_read_only, &host.options.config)});
}

}  // namespace predastore::features
