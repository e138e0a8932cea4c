#pragma once

#include "admin/api/endpoint.h"

namespace predastore::admin::api {

struct Key {
  std::string access_key_id{};
  bool enabled = false;
  std::int64_t created_ms = 0;  // Since 1970; 0 if unknown.
  std::int64_t secret_changed_ms = 0;
  std::string description{};
};
BOOST_DESCRIBE_STRUCT(Key, (), (access_key_id, enabled, created_ms, secret_changed_ms, description))

struct KeyWithSecret : Key {
  std::string secret_access_key{};  // No other response contains the secret.
};
BOOST_DESCRIBE_STRUCT(KeyWithSecret, (Key), (secret_access_key))

struct KeyList {
  std::vector<Key> keys{};  // Sorted by id.
};
BOOST_DESCRIBE_STRUCT(KeyList, (), (keys))

struct CreateKey {
  std::string description{};  // At most 256 bytes.
};
BOOST_DESCRIBE_STRUCT(CreateKey, (), (description))

inline constexpr Endpoint<Empty, KeyList> kListKeys{"GET", "/v1/keys"};
inline constexpr Endpoint<CreateKey, KeyWithSecret> kCreateKey{"POST", "/v1/keys"};
inline constexpr Endpoint<Empty, Empty> kRemoveKey{"DELETE", "/v1/keys/{id}"};
inline constexpr Endpoint<Empty, Key> kEnableKey{"POST", "/v1/keys/{id}/enable"};
inline constexpr Endpoint<Empty, Key> kDisableKey{"POST", "/v1/keys/{id}/disable"};
inline constexpr Endpoint<Empty, KeyWithSecret> kRotateKey{"POST", "/v1/keys/{id}/rotate"};

}  // namespace predastore::admin::api
