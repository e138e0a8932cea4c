#pragma once

#include <string>
#include <string_view>

#include "base/json/codec.h"

// The wire types of the admin API, shared by the server and the CLI. Member names are JSON keys
// and never change. Comments on structs and members become the descriptions in openapi.yaml, where
// "Required." marks a mandatory request field and "One of: a, b." lists the values of a string.
namespace predastore::admin::api {

template <class Request, class Response>
struct Endpoint {
  std::string_view method;
  std::string_view path;     // {name} matches one segment
  std::string_view verbs{};  // the values of a final {verb}, separated by '/'
};

// No JSON body.
struct Empty {};
BOOST_DESCRIBE_STRUCT(Empty, (), ())

struct ErrorBody {
  std::string error{};
};
BOOST_DESCRIBE_STRUCT(ErrorBody, (), (error))

}  // namespace predastore::admin::api
