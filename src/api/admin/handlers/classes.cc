#include "admin/api/classes.h"

#include <algorithm>

#include "admin/buckets/declared_storage.h"
#include "admin/route.h"
#include "cluster/topology/pool_choice.h"
#include "model/compression.h"
#include "model/rs_scheme.h"
#include "model/storage_class.h"
#include "telemetry/log.h"

namespace predastore::admin {
namespace {

api::StorageClass class_body(std::string_view name, const std::vector<StorageClass>& configured) {
  const auto found = std::ranges::find(configured, name, &StorageClass::name);
  const StorageClass settings = found == configured.end() ? StorageClass{} : *found;
  return {.name = std::string{name},
          .rs = settings.rs ? to_text(*settings.rs) : "default",
          .compression = std::string{name_of(settings.compression)},
          .pool = settings.pool ? std::optional{settings.pool->name()} : std::nullopt};
}

Task<Result<api::StorageClassList>> list_classes(const Call& call) {
  PREDA_CO_TRY(const meta::Topology topology, co_await call.meta.topology(call.deadline()));
  api::StorageClassList list;
  for (const std::string_view name : kStorageClassNames)
    list.classes.push_back(class_body(name, topology.classes));
  co_return list;
}

Task<Result<api::StorageClass>> set_class(const Call& call, api::SetStorageClass request) {
  const std::string& name = call.parameters[0];
  PREDA_CO_TRY(meta::StorageClassChange change, parse_class_change(name, request));
  if (!change.sets_rs && !change.sets_compression && !request.pool)
    co_return make_error(ErrorCode::InvalidArgument, "the request specifies no setting to change");
  const cluster::PoolChooser chooser{call.env, call.view, request.force == true};
  PREDA_CO_CHECK(co_await cluster::check_class_choice(chooser, change));
  PREDA_CO_CHECK(co_await call.meta.set_storage_class(std::move(change), call.deadline()));
  PREDA_CO_TRY(const meta::Topology topology, co_await call.meta.topology(call.deadline()));
  api::StorageClass body = class_body(name, topology.classes);
  telemetry::log_info("changed a storage class",
                      {{"class", name}, {"rs", body.rs}, {"compression", body.compression}});
  co_return body;
}

Task<Result<api::StorageClass>> reset_class(const Call& call) {
  return set_class(call, {.rs = "default", .compression = "default", .pool = "none"});
}

}  // namespace

std::span<const Route> class_routes() {
  static constexpr std::array kRoutes{
      route<list_classes>(api::kListClasses, Audience::nodes, "predastore:ListStorageClasses",
                          "List the storage classes."),
      route<set_class>(
          api::kSetClass, Audience::operators, "predastore:SetStorageClass",
          "Set the scheme, pool or compression of a storage class. All nodes apply the "
          "change to new objects within a second."),
      route<reset_class>(api::kResetClass, Audience::operators, "predastore:ResetStorageClass",
                         "Make a storage class use the settings of each bucket."),
  };
  return kRoutes;
}

}  // namespace predastore::admin
