#pragma once

#include <span>
#include <string>
#include <string_view>

#include "cluster/identity/admission.h"

namespace predastore::admin {

using cluster::Audience;

struct Route {
  std::string_view method;
  std::string_view path;  // as in openapi.yaml: {name} stands for one word
  Audience audience;
};

// All there are: a request that fits none of them reaches no handler. The first that fits counts.
std::span<const Route> routes();

struct RouteMatch {
  const Route* route = nullptr;
  bool is_path_known = false;  // perhaps with another method
  std::string name;            // the first word that stands for something
};
// Empty words of the path do not count. HEAD is taken for GET.
RouteMatch find_route(std::string_view method, std::string_view path);

}  // namespace predastore::admin
