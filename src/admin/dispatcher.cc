#include "admin/routes.h"

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

namespace predastore::admin {
namespace {

using enum Audience;

constexpr std::array kRoutes = {
    Route{"GET", "/v1/status", everyone},
    Route{"GET", "/metrics", everyone},
    Route{"GET", "/health", everyone},
    Route{"GET", "/v1/keys", operators},
    Route{"POST", "/v1/keys", operators},
    Route{"DELETE", "/v1/keys/{id}", operators},
    Route{"POST", "/v1/keys/{id}/enable", operators},
    Route{"POST", "/v1/keys/{id}/disable", operators},
    Route{"POST", "/v1/keys/{id}/rotate", operators},
    Route{"GET", "/v1/jobs", operators},
    Route{"POST", "/v1/jobs", operators},
    Route{"PUT", "/v1/jobs/rate", operators},
    Route{"POST", "/v1/jobs/{id}/{verb}", operators},
    Route{"GET", "/v1/heal", operators},
    Route{"PUT", "/v1/heal/rate", operators},
    Route{"POST", "/v1/heal/{verb}", operators},
    Route{"GET", "/v1/nodes", operators},
    Route{"POST", "/v1/nodes", operators},
    Route{"POST", "/v1/nodes/{name}/join", its_node},
    Route{"POST", "/v1/nodes/{name}/{verb}", operators},
    Route{"GET", "/v1/ring", operators},
    Route{"POST", "/v1/ring/{verb}", operators},
    Route{"GET", "/v1/drives/{node}", serving_node},
    Route{"POST", "/v1/drives/{node}", serving_node},
    Route{"GET", "/v1/meta", operators},
    Route{"GET", "/v1/meta/backup", operators},
    Route{"GET", "/v1/meta/backup/schedule", operators},
    Route{"PUT", "/v1/meta/backup/schedule", operators},
    Route{"DELETE", "/v1/meta/backup/schedule", operators},
    Route{"POST", "/v1/meta/{node}/{verb}", operators},
    Route{"GET", "/v1/certificates", operators},
    Route{"POST", "/v1/certificates/{serial}/revoke", operators},
    Route{"GET", "/v1/buckets", operators},
    Route{"GET", "/v1/buckets/{name}", operators},
    Route{"POST", "/v1/buckets/{name}", operators},
    Route{"GET", "/v1/cluster", operators},
    Route{"POST", "/v1/cluster", operators},
};

std::vector<std::string_view> words_of(std::string_view path) {
  std::vector<std::string_view> words;
  while (!path.empty()) {
    const std::size_t end = std::min(path.find('/'), path.size());
    if (end > 0) words.push_back(path.substr(0, end));
    path.remove_prefix(std::min(end + 1, path.size()));
  }
  return words;
}

// What stands for the first name in the pattern; none when the words do not fit.
std::optional<std::string> fit(std::string_view pattern,
                               const std::vector<std::string_view>& words) {
  const std::vector<std::string_view> wanted = words_of(pattern);
  if (wanted.size() != words.size()) return std::nullopt;
  std::string name;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const bool is_name = wanted[i].starts_with('{');
    if (!is_name && wanted[i] != words[i]) return std::nullopt;
    if (is_name && name.empty()) name = words[i];
  }
  return name;
}

}  // namespace

std::span<const Route> routes() { return kRoutes; }

RouteMatch find_route(std::string_view method, std::string_view path) {
  const std::string_view wanted = method == "HEAD" ? "GET" : method;
  const std::vector<std::string_view> words = words_of(path);
  RouteMatch match;
  for (const Route& route : kRoutes) {
    auto name = fit(route.path, words);
    if (!name) continue;
    match.is_path_known = true;
    if (route.method != wanted) continue;
    match.route = &route;
    match.name = *std::move(name);
    break;
  }
  return match;
}

}  // namespace predastore::admin
