#include "model/pool.h"

#include <algorithm>

namespace predastore {

Result<Pool> Pool::parse(std::string_view name) {
  const auto is_letter = [](char c) { return c >= 'a' && c <= 'z'; };
  const auto is_allowed = [&](char c) {
    return is_letter(c) || (c >= '0' && c <= '9') || c == '-';
  };
  if (name.empty() || name.size() > kPoolNameMaxBytes || !is_letter(name.front()) ||
      !std::ranges::all_of(name, is_allowed))
    return make_error(ErrorCode::InvalidArgument,
                      "invalid pool name: use up to 15 lower-case letters, digits and hyphens, "
                      "starting with a letter");
  if (name == "none")
    return make_error(ErrorCode::InvalidArgument, "invalid pool name: \"none\" is reserved");
  Pool pool;
  if (name != "default") std::ranges::copy(name, pool.name_.begin());
  return pool;
}

Result<Pool> Pool::from_stored(std::string_view stored) {
  if (stored.empty()) return Pool{};
  auto pool = parse(stored);
  if (!pool || pool->is_default()) return make_error(ErrorCode::Corruption, "invalid pool name");
  return pool;
}

}  // namespace predastore
