#include "net/name_resolver.h"

#include <gtest/gtest.h>

#include <future>
#include <vector>

#include "env/run_task.h"
#include "env/sync.h"

namespace predastore::net {
namespace {

Task<void> expect_cancelled_lookup(NameResolver* resolver, NameResolver::Lookup lookup) {
  const auto addresses = co_await resolver->run(std::move(lookup));
  EXPECT_EQ(addresses.error().code, ErrorCode::Cancelled);
}

TEST(NameResolver, hanging_lookups_delay_neither_other_lookups_nor_shutdown) {
  Loop loop;
  NameResolver resolver;
  std::promise<void> name_server;
  const NameResolver::Lookup hanging = [response = name_server.get_future().share()] {
    response.wait();
    return std::vector<SocketAddress>{};
  };
  const NameResolver::Lookup quick = [] { return std::vector<SocketAddress>(2); };
  TaskGroup lookups{loop.executor(), loop.clock()};
  for (int i = 0; i < 20; ++i) lookups.spawn(expect_cancelled_lookup(&resolver, hanging));

  EXPECT_EQ(run_until_done(loop, resolver.run(quick)).value().size(), 2U);
  EXPECT_EQ(lookups.running(), 20U);

  resolver.stop();
  EXPECT_TRUE(run_until_done(loop, lookups.join()));
  run_until_done(loop, expect_cancelled_lookup(&resolver, quick));
  name_server.set_value();
}

}  // namespace
}  // namespace predastore::net
