#include "meta/redundancy.h"

#include <utility>

#include "meta/client/requests.h"
#include "meta/service/answers.h"
#include "meta/state/keys.h"

namespace predastore::meta {

Task<Result<std::vector<Conversion>>> fetch_conversions(Client* client, std::string after,
                                                        std::uint32_t max_entries,
                                                        Instant deadline) {
  pb::ListConversions request;
  request.set_after(std::move(after));
  request.set_max_entries(max_entries);
  PREDA_CO_TRY(const auto found, co_await client->fetch(std::move(request), deadline));
  std::vector<Conversion> conversions;
  for (const pb::Conversion& entry : found.conversions()) {
    const Incarnation incarnation{entry.incarnation()};
    PREDA_CO_TRY(const Pool pool, Pool::from_stored(entry.pool()));
    conversions.push_back({entry.bucket(), incarnation, entry.key(), entry.sequence(),
                           entry.width(), keys::conversion(incarnation, entry.key()), pool,
                           entry.has_overflowed()});
  }
  co_return conversions;
}

Task<Result<void>> finish_conversion(Client* client, Conversion conversion, Instant deadline) {
  pb::FinishConversion request;
  request.set_incarnation(conversion.incarnation.value());
  request.set_key(std::move(conversion.key));
  request.set_sequence(conversion.sequence);
  return client->submit(std::move(request), deadline);
}

Task<Result<std::vector<ChunkLayout>>> fetch_misplaced(Client* client, std::string after,
                                                       std::uint32_t max_entries,
                                                       Instant deadline) {
  pb::ListMisplaced request;
  request.set_after(std::move(after));
  request.set_max_entries(max_entries);
  PREDA_CO_TRY(const auto found, co_await client->fetch(std::move(request), deadline));
  co_return records_of(found.layouts());
}

Task<Result<void>> check_placement(Client* client, std::uint32_t layouts_max, Instant deadline) {
  pb::CheckPlacement request;
  request.set_layouts_max(layouts_max);
  return client->submit(std::move(request), deadline);
}

}  // namespace predastore::meta
