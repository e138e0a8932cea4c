#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace predastore::admin {

// Whose certificates may use a route. Operators may use all of them.
enum class Audience : std::uint8_t {
  everyone = 1,  // of the cluster: nodes and monitors too
  its_node,      // the node that the path names by its id
  serving_node,  // the node that serves the request
  operators,     // and nodes, as long as the cluster is administered by nodes
};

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
