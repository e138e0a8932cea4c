#pragma once

#include <fmt/format.h>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value_from.hpp>

namespace predastore::cli {

// The result of a local command with --json, on one line.
inline void print_json_result(const boost::json::object& result) {
  fmt::print("{}\n", boost::json::serialize(result));
}

}  // namespace predastore::cli
