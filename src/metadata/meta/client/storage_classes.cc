#include <algorithm>
#include <utility>

#include "meta/client/requests.h"
#include "meta/client/write_contexts.h"
#include "meta/object_service.h"
#include "meta/state/records.h"
#include "meta/topology_service.h"

namespace predastore::meta {

WriteContext in_storage_class(WriteContext context, std::string_view name) {
  const auto found = std::ranges::find(context.classes, name, &WriteContext::Class::name);
  if (found == context.classes.end()) return context;
  context.bucket.rs = found->rs;
  context.compression = found->compression;
  context.inline_max_bytes = found->inline_max_bytes;
  return context;
}

Task<Result<void>> TopologyService::set_storage_class(StorageClassChange change, Instant deadline) {
  pb::SetStorageClass request;
  *request.mutable_settings() = to_message(change.settings);
  request.set_has_rs(change.sets_rs);
  request.set_has_compression(change.sets_compression);
  const Result<void> done = co_await submit(std::move(request), deadline);
  contexts_->forget_all();
  co_return done;
}

}  // namespace predastore::meta
