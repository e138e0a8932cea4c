#pragma once

#include "admin/api/endpoint.h"

namespace predastore::admin::api {

struct NodeSetting {
  std::string node{};
  std::string value{};
  std::string origin{};
};
BOOST_DESCRIBE_STRUCT(NodeSetting, (), (node, value, origin))

struct SharedSetting {
  std::string key{};     // As in the configuration file, such as s3.trusted_proxies.
  std::string value{};   // What a joining node inherits. Omits a webhook's path and token.
  std::string origin{};  // `default`, `cluster set`, or the node whose configuration supplies it.
  std::vector<NodeSetting> exceptions{};  // The nodes that have another value.
};
BOOST_DESCRIBE_STRUCT(SharedSetting, (), (key, value, origin, exceptions))

struct SharedSettingList {
  std::vector<SharedSetting> shared_settings{};
};
BOOST_DESCRIBE_STRUCT(SharedSettingList, (), (shared_settings))

struct SetSharedSettings {
  // By key. Each value is a list, which is empty for none. s3.signature_v2 has `on` or `off`, and
  // audit.webhook has the URL and optionally a token.
  JsonMap<std::vector<std::string>> set{};
  std::vector<std::string> unset{};  // Keys that the nodes' configurations decide again.
};
BOOST_DESCRIBE_STRUCT(SetSharedSettings, (), (set, unset))

inline constexpr Endpoint<Empty, SharedSettingList> kGetSharedSettings{"GET", "/v1/cluster/shared"};
inline constexpr Endpoint<SetSharedSettings, SharedSettingList> kSetSharedSettings{
    "POST", "/v1/cluster/shared"};

}  // namespace predastore::admin::api
