#include "meta/owners.h"

#include <utility>

#include "meta/client/requests.h"
#include "meta/service/answers.h"

namespace predastore::meta {

Task<Result<OwnerPage>> fetch_owners(Client* client, OwnerQuery query, Instant deadline) {
  pb::FindOwners request;
  for (const ObjectId& id : query.ids) request.add_object_ids(std::string{as_text(id.span())});
  request.set_includes_lost(query.includes_lost);
  request.set_cursor(std::move(query.cursor));
  request.set_rows_max(query.rows_max);
  PREDA_CO_TRY(const auto response, co_await client->fetch(std::move(request), deadline));
  OwnerPage page;
  page.cursor = response.cursor();
  page.rows_read = response.rows_read();
  for (const pb::ChunkOwner& message : response.owners()) {
    ChunkOwner& owner = page.owners.emplace_back();
    owner.bucket = message.bucket();
    owner.key = message.key();
    owner.version_id = message.version_id();
    owner.retained_id = RetainedId{message.retained_id()};
    owner.upload_id = message.upload_id();
    owner.is_current = message.is_current();
    owner.size_bytes = message.size_bytes();
    for (const std::string& bytes : message.object_ids()) {
      PREDA_CO_TRY(const ObjectId id, object_id_from(bytes));
      owner.ids.push_back(id);
    }
  }
  co_return page;
}

}  // namespace predastore::meta
