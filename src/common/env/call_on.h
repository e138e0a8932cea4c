#pragma once

#include <functional>
#include <optional>
#include <type_traits>
#include <utility>

#include "env/task.h"

namespace predastore {

namespace call_on_detail {

Task<void> run_there(Executor loop, std::function<Task<void>()> start);

template <class Call, class T>
Task<void> store(Call* call, std::optional<T>* answer) {
  answer->emplace(co_await (*call)());
}

}  // namespace call_on_detail

// Makes `call`, which returns a task, on the thread of another loop, and has the caller go on on
// its own loop with what the task returned. That loop must run until then. Whatever `call` holds or
// refers to is used there: values, and objects of that loop.
template <class Call>
std::invoke_result_t<Call&> call_on(Executor loop, Call call) {
  using T = typename std::invoke_result_t<Call&>::value_type;
  if constexpr (std::is_void_v<T>) {
    std::function<Task<void>()> start = [&call] { return call(); };
    co_await call_on_detail::run_there(std::move(loop), std::move(start));
  } else {
    std::optional<T> answer;
    std::function<Task<void>()> start = [&call, &answer] {
      return call_on_detail::store(&call, &answer);
    };
    co_await call_on_detail::run_there(std::move(loop), std::move(start));
    co_return *std::move(answer);
  }
}

}  // namespace predastore
