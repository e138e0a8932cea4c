#pragma once

#include <new>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "base/assert.h"

namespace predastore {

// What the caller can do about a failure. A code exists only if some caller acts on it.
enum class ErrorCode {
  NotFound,
  AlreadyExists,
  InvalidArgument,
  Conflict,     // a precondition or a comparison failed; nothing was changed
  NotLeader,    // ask again; nothing was changed
  StaleEpoch,   // the caller's ring or write epoch is too old
  Unavailable,  // nothing was changed; try again later or elsewhere
  TimedOut,     // the outcome is unknown
  Cancelled,
  Corruption,
  NoSpace,
  Io,
  Unauthorized,
  Unsupported,
  Internal,
};

std::string_view name_of(ErrorCode code);

// A code and one line of detail for people.
struct Error {
  ErrorCode code = ErrorCode::Internal;
  std::string detail;

  std::string to_string() const;
};

// Not inline, so that the thousands of callers contain no code to construct a string.
Error make_error(ErrorCode code, const char* detail = "");
Error make_error(ErrorCode code, std::string detail) noexcept;

namespace result_detail {

// Almost every call has an error path. Inlining these there costs build time and code size.
template <class E>
[[gnu::noinline]] void move_error(E* to, E& from) noexcept {
  ::new (to) E(std::move(from));
}
template <class E>
[[gnu::noinline]] void destroy_error(E& error) noexcept {
  error.~E();
}

struct Nothing {};

}  // namespace result_detail

// A value or an Error; member names are those of std::expected. It is a plain union, because the
// library's types instantiate dozens of functions for each T.
template <class T, class E = Error>
class [[nodiscard]] Result {
 public:
  using value_type = T;

  // Implicit by design.
  Result(T value) : value_(std::move(value)), has_value_(true) {}
  Result(E&& error) noexcept { result_detail::move_error(&error_, error); }
  Result(const E& error) : error_(error) {}
  Result(decltype(E::code) code) : error_{code, {}} {}

  Result(Result&& other) noexcept { move_from(other); }
  Result(const Result& other)
    requires std::is_copy_constructible_v<T>
      : has_value_(other.has_value_) {
    if (has_value_)
      ::new (&value_) T(other.value_);
    else
      ::new (&error_) E(other.error_);
  }
  Result& operator=(Result&& other) noexcept {
    if (this != &other) {
      destroy();
      move_from(other);
    }
    return *this;
  }
  Result& operator=(const Result& other)
    requires std::is_copy_constructible_v<T>
  {
    return *this = Result(other);
  }
  ~Result() { destroy(); }

  bool has_value() const { return has_value_; }
  explicit operator bool() const { return has_value_; }

  T& value() & {
    PREDA_ASSERT(has_value_);
    return value_;
  }
  const T& value() const& {
    PREDA_ASSERT(has_value_);
    return value_;
  }
  T&& value() && { return std::move(value()); }
  T& operator*() & { return value(); }
  const T& operator*() const& { return value(); }
  T&& operator*() && { return std::move(value()); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &value(); }

  E& error() & {
    PREDA_ASSERT(!has_value_);
    return error_;
  }
  const E& error() const& {
    PREDA_ASSERT(!has_value_);
    return error_;
  }
  E&& error() && { return std::move(error()); }

 private:
  // No member of the union may be alive.
  void move_from(Result& other) noexcept {
    has_value_ = other.has_value_;
    if (has_value_)
      ::new (&value_) T(std::move(other.value_));
    else
      result_detail::move_error(&error_, other.error_);
  }

  void destroy() noexcept {
    if (has_value_)
      value_.~T();
    else
      result_detail::destroy_error(error_);
  }

  union {
    T value_;
    E error_;
  };
  bool has_value_ = false;
};

template <class E>
class [[nodiscard]] Result<void, E> {
 public:
  using value_type = void;

  Result() noexcept : state_(result_detail::Nothing{}) {}
  // Implicit by design.
  Result(E&& error) noexcept : state_(std::move(error)) {}
  Result(const E& error) : state_(error) {}
  Result(decltype(E::code) code) : state_(code) {}

  bool has_value() const { return state_.has_value(); }
  explicit operator bool() const { return has_value(); }
  void value() const { PREDA_ASSERT(has_value()); }
  void operator*() const { value(); }

  E& error() & { return state_.error(); }
  const E& error() const& { return state_.error(); }
  E&& error() && { return std::move(state_.error()); }

 private:
  Result<result_detail::Nothing, E> state_;
};

}  // namespace predastore

#define PREDA_CONCAT_IMPL(a, b) a##b
#define PREDA_CONCAT(a, b) PREDA_CONCAT_IMPL(a, b)
#define PREDA_UNIQUE(prefix) PREDA_CONCAT(prefix, __LINE__)

#define PREDA_CHECK_IMPL(ret, tmp, ...) \
  auto tmp = (__VA_ARGS__);             \
  if (!tmp.has_value()) ret std::move(tmp).error()
#define PREDA_TRY_IMPL(ret, tmp, decl, ...) \
  PREDA_CHECK_IMPL(ret, tmp, __VA_ARGS__);  \
  decl = *std::move(tmp)

// Return the error of an expression to the caller, or go on (with its value). Statement form only.
// The PREDA_CO_ twins are for coroutines.
#define PREDA_CHECK(...) PREDA_CHECK_IMPL(return, PREDA_UNIQUE(preda_result_), __VA_ARGS__)
#define PREDA_TRY(decl, ...) PREDA_TRY_IMPL(return, PREDA_UNIQUE(preda_result_), decl, __VA_ARGS__)
#define PREDA_CO_CHECK(...) PREDA_CHECK_IMPL(co_return, PREDA_UNIQUE(preda_result_), __VA_ARGS__)
#define PREDA_CO_TRY(decl, ...) \
  PREDA_TRY_IMPL(co_return, PREDA_UNIQUE(preda_result_), decl, __VA_ARGS__)
