#include "access/bucket/bucket_access.h"
#include "access/identity/access_store.h"
#include "events/delivery/dispatcher.h"
#include "events/delivery/feed_trimmer.h"
#include "features/features.h"
#include "features/notifications/routes.h"
#include "meta/feed.pb.h"
#include "meta/state/state_machine.h"

namespace predastore::features {
namespace {

// A bucket of the first account stores an alias as its owner.
Task<Result<meta::pb::FeedList>> fetch_feeds_with_accounts(const Host* host, Instant deadline) {
  PREDA_CO_TRY(auto list, co_await meta::fetch_feeds(host->meta, deadline));
  if (list.feeds().empty()) co_return list;
  PREDA_CO_TRY(const auto identities, co_await host->identities.latest(deadline));
  for (meta::pb::Feed& feed : *list.mutable_feeds())
    feed.set_owner(std::string{access::owning_account(*identities, feed.owner())});
  co_return list;
}

}  // namespace

void attach_notifications(Registry& registry, const Host& host, Shared&) {
  auto& dispatcher = registry.create<notify::Dispatcher>(
      host.env, host.meta, host.is_leader, std::bind_front(fetch_feeds_with_accounts, &host));
  registry.tasks([&host, &dispatcher](TaskList& list) {
    host.state.on_feed_change(std::bind_front(&notify::Dispatcher::on_feed_change, &dispatcher));
    list.start(dispatcher);
  });
  registry.on(Event::stopping, [&host] { host.state.on_feed_change({}); });
  registry.task(registry.create<notify::FeedTrimmer>(host.env.clock, host.meta, host.is_leader));
  attach_targets(registry, host);
}

}  // namespace predastore::features
