#include "env/call_on.h"

#include <boost/asio/async_result.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <exception>

#include "base/assert.h"

namespace predastore::call_on_detail {
namespace asio = boost::asio;
namespace {

// The suspended caller.
using Handler = asio::async_result<asio::use_awaitable_t<>, void()>::handler_type;

void go_on(Handler caller) {
  const Executor home = caller.get_executor();
  asio::post(home, [caller = std::move(caller)]() mutable { std::move(caller)(); });
}

}  // namespace

Task<void> run_there(Executor loop, std::function<Task<void>()> start) {
  auto initiate = [loop = std::move(loop), start = std::move(start)](Handler caller) mutable {
    auto run = [loop, start = std::move(start), caller = std::move(caller)]() mutable {
      asio::co_spawn(loop, start(),
                     [caller = std::move(caller)](std::exception_ptr thrown) mutable {
                       PREDA_ASSERT(thrown == nullptr);
                       go_on(std::move(caller));
                     });
    };
    asio::post(loop, std::move(run));
  };
  return asio::async_initiate<const asio::use_awaitable_t<>, void()>(initiate, asio::use_awaitable);
}

}  // namespace predastore::call_on_detail
