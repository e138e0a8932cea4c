#include "net/name_resolver.h"

#include <string>
#include <system_error>
#include <utility>

#include "env/blocking.h"

namespace predastore::net {
namespace {

Error lookup_cancelled() {
  return make_error(ErrorCode::Cancelled, "the DNS lookup was cancelled");
}

Result<std::list<ThreadPool>::iterator> start_lookup_thread(std::list<ThreadPool>& threads) {
  try {
    return threads.emplace(threads.end(), 1U);
  } catch (const std::system_error& error) {
    return make_error(
        ErrorCode::Unavailable,
        std::string{"failed to start a DNS lookup thread; raise the process limit: "} +
            error.what());
  }
}

}  // namespace

Task<Result<std::vector<SocketAddress>>> NameResolver::run(Lookup lookup) {
  if (is_stopped_) co_return lookup_cancelled();
  PREDA_CO_TRY(const auto thread, start_lookup_thread(threads_));
  auto addresses = co_await run_blocking(*thread, std::move(lookup));
  threads_.erase(thread);
  if (is_stopped_) co_return lookup_cancelled();
  co_return addresses;
}

void NameResolver::stop() {
  is_stopped_ = true;
  for (ThreadPool& thread : threads_) thread.give_up();
}

}  // namespace predastore::net
